from collections.abc import Callable

from django.db import connection, transaction

import holdfast
from holdfast.guard import claim, fenced_update

from .models import Order


def pay(locks: holdfast.Client, order_id: int, charge: Callable[[str], str]) -> str:
    """Returns the receipt. `charge` calls the provider with an idempotency key."""
    row = {"id": order_id}
    with locks.lock(f"orders/{order_id}", wait=30) as held:
        with transaction.atomic(durable=True):  # fails inside another transaction, which would keep the row locked
            receipt: str = claim(connection, held, Order, where=row).receipt
        if not receipt:
            receipt = charge(f"order-{order_id}")
            fenced_update(connection, held, Order, {"receipt": receipt}, where=row)
        return receipt
