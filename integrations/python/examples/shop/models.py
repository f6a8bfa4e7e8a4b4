from django.db import models


class Order(models.Model):
    receipt = models.TextField(default="")  # empty until the order is paid
    last_fencing_token = models.BigIntegerField(null=True, editable=False)
