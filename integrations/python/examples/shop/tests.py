from django.test import TransactionTestCase

import holdfast
from holdfast.testing import InMemoryCluster

from .models import Order
from .payments import pay


class PaymentTest(TransactionTestCase):
    def setUp(self) -> None:
        self.cluster = InMemoryCluster()
        self.order = Order.objects.create()

    def test_a_paid_order_is_not_charged_again(self) -> None:
        pay(self.cluster.connect(), self.order.id, lambda key: "first")

        self.assertEqual(pay(self.cluster.connect(), self.order.id, self.fail), "first")

    def test_a_frozen_worker_does_not_overwrite_the_next_one(self) -> None:
        def charge_and_freeze(key: str) -> str:
            self.assertEqual(key, f"order-{self.order.id}")
            self.assertIsNotNone(Order.objects.get(id=self.order.id).last_fencing_token)  # the row is claimed

            def charge_again(next_key: str) -> str:
                self.assertEqual(next_key, key)  # otherwise the provider would charge twice
                return "next"

            self.cluster.expire(f"orders/{self.order.id}")
            pay(self.cluster.connect(), self.order.id, charge_again)
            return "late"

        with self.assertRaises(holdfast.LockLost):
            pay(self.cluster.connect(), self.order.id, charge_and_freeze)

        self.order.refresh_from_db()
        self.assertEqual(self.order.receipt, "next")
