"""A Django application that charges each order once. See docs/developers/payments.md."""
