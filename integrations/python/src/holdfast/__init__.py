"""Locks with leases and fencing tokens from a Holdfast cluster. For asyncio, see `holdfast.aio`."""

from ._client import Client, Leader, connect
from ._errors import Denied, HoldfastError, InvalidArgument, LockLost, NotAcquired, Unavailable
from ._held import Held

__all__ = [
    "Client",
    "Denied",
    "Held",
    "HoldfastError",
    "InvalidArgument",
    "Leader",
    "LockLost",
    "NotAcquired",
    "Unavailable",
    "connect",
]
