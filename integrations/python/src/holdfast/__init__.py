"""Locks with leases and fencing tokens from a Holdfast cluster. See also the modules `aio`, `guard`, `testing`."""

from ._client import Client, Holder, Leader, LockInfo, Mutex, connect
from ._errors import (
    Denied,
    HoldfastError,
    InvalidArgument,
    LockLost,
    NotAcquired,
    RowMissing,
    StaleToken,
    Unavailable,
    UsageError,
)
from ._held import Held
from ._leases import Notice
from ._telemetry import enable_opentelemetry

__version__ = "1.0.0.dev0"

__all__ = [
    "Client",
    "Denied",
    "Held",
    "Holder",
    "HoldfastError",
    "InvalidArgument",
    "Leader",
    "LockInfo",
    "LockLost",
    "Mutex",
    "NotAcquired",
    "Notice",
    "RowMissing",
    "StaleToken",
    "Unavailable",
    "UsageError",
    "connect",
    "enable_opentelemetry",
]
