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


def _no_answer_yet(name: str) -> str:
    return f"no name server has answered for {name} yet"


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
        """The IP addresses from the last lookup. An address keeps its position as long as the name resolves to it."""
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

    def is_awaited(self) -> bool:
        return not self.addresses and self._lookup is not None and not self._lookup.done.is_set()

    def find(self, timeout: float) -> list[str]:
        lookup = self.refresh()
        if lookup:
            lookup.done.wait(max(0, lookup.started + _MAX_REFRESH_WAIT - now()) if self.addresses else timeout)
            if not self.addresses:
                raise lookup.error or OSError(_no_answer_yet(self.name))
        return self.addresses


class Names:
    """The last known addresses of each host name. Threads can race only for a second lookup."""

    def __init__(self, given: list[str]) -> None:
        self._hosts = {name: _Host(name) for name in given}

    def connect(self, name: str, port: int, timeout: float, slot: int = 0) -> socket.socket:
        """Connects to a host by trying each of its IP addresses, beginning with the one at the index `slot`."""
        end, host = now() + timeout, self._hosts.setdefault(name, _Host(name))
        if not host.addresses:  # if the name server is slow, the first call waits only once for all names
            for other in list(self._hosts.values()):
                other.refresh()
        addresses = host.find(timeout)
        error: OSError = socket.timeout("timed out")
        for tried, address in enumerate(addresses[slot:] + addresses[:slot]):
            left = end - now()
            if left <= 0:
                break
            try:
                limit = min(left, max(left / (len(addresses) - tried), MIN_ATTEMPT))
                return socket.create_connection((address, port), limit)
            except OSError as e:
                error = e
        raise error

    def prepare(self, name: str) -> None:
        """Begins the first lookup of a name that will be needed."""
        host = self._hosts.setdefault(name, _Host(name))
        if not host.addresses:
            host.refresh()

    def problem_of(self, name: str) -> str:
        """Returns a message if connections still wait for the first lookup of a name, and otherwise an empty text."""
        host = self._hosts.get(name)
        return _no_answer_yet(name) if host and host.is_awaited() else ""

    def count(self, name: str) -> int:
        """Returns the number of known addresses of a name, and at least 1."""
        host = self._hosts.get(name)
        return max(1, len(host.addresses) if host else 0)
