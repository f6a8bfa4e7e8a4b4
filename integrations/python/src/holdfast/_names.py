"""Looks up host names, so that nobody waits for a name server to reach a node that it already knows.

`names.ts` for Node.js has the same rules.
"""

from __future__ import annotations

import ipaddress
import os
import socket
import threading
from contextlib import suppress

from ._timing import MIN_ATTEMPT, now

_MAX_AGE = 2  # a restarted pod has a new address at once
_MAX_REFRESH_WAIT = 0.05  # a working name server answers within this time


class _Lookup:
    """One question to the name server. It has its own thread, and continues if its callers leave."""

    def __init__(self, host: _Host) -> None:
        self.started, self.pid, self.done = now(), os.getpid(), threading.Event()
        self.error: OSError | None = None
        try:
            threading.Thread(target=self._run, args=(host,), name="holdfast-lookup", daemon=True).start()
        except RuntimeError:  # the program is ending
            self.done.set() if host.addresses else self._run(host)

    def _run(self, host: _Host) -> None:
        try:
            found = [str(it[4][0]) for it in socket.getaddrinfo(host.name, None, type=socket.SOCK_STREAM)]
            host.addresses = list(dict.fromkeys([it for it in host.addresses if it in found] + found))
        except (OSError, UnicodeError) as e:
            self.error = OSError(f"the name {host.name} cannot be resolved: {e}")
        finally:
            self.done.set()


class _Host:
    def __init__(self, name: str) -> None:
        self.name = name
        self.addresses: list[str] = []
        """The last ones that were found. The first is tried first."""
        self._lookup: _Lookup | None = None
        self._is_address = False
        with suppress(ValueError):
            ipaddress.ip_address(name)
            self.addresses, self._is_address = [name], True

    def refresh(self) -> _Lookup | None:
        last = self._lookup
        if last and last.pid == os.getpid():
            is_recent = self.addresses and now() - last.started < _MAX_AGE
            if is_recent or not last.done.is_set():
                return last
        self._lookup = None if self._is_address else _Lookup(self)
        return self._lookup

    def find(self, timeout: float) -> list[str]:
        lookup = self.refresh()
        if lookup:
            lookup.done.wait(max(0, lookup.started + _MAX_REFRESH_WAIT - now()) if self.addresses else timeout)
            if not self.addresses:
                raise lookup.error or OSError(f"no name server has answered for {self.name} yet")
        return self.addresses


class Names:
    """The last known addresses of each host name. Threads can race only for a second lookup."""

    def __init__(self, given: list[str]) -> None:
        self._hosts = {name: _Host(name) for name in given}

    def connect(self, name: str, port: int, timeout: float) -> socket.socket:
        """Tries each address of a name."""
        end, host = now() + timeout, self._hosts.setdefault(name, _Host(name))
        if not host.addresses:  # if the name server is slow, the first call waits only once for all names
            for other in list(self._hosts.values()):
                other.refresh()
        addresses = host.find(timeout)
        error: OSError = socket.timeout("timed out")
        for tried, address in enumerate(addresses):
            left = end - now()
            if left <= 0:
                break
            try:
                limit = min(left, max(left / (len(addresses) - tried), MIN_ATTEMPT))
                connection = socket.create_connection((address, port), limit)
            except OSError as e:
                error = e
            else:
                host.addresses = sorted(host.addresses, key=address.__ne__)
                return connection
        raise error

    def takes_next_address(self, name: str) -> bool:
        """After a failure, lets the next connection begin with another address. Tells whether the name has one."""
        host = self._hosts.get(name)
        addresses = host.addresses if host else []
        if host and len(addresses) > 1:
            host.addresses = addresses[1:] + addresses[:1]
        return len(addresses) > 1
