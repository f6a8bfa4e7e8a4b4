"""The client for asyncio. Requests and renewals run in threads, so a busy event loop loses no lock."""

from __future__ import annotations

import asyncio
import threading
from collections.abc import AsyncIterator
from concurrent.futures import Future
from contextlib import AbstractAsyncContextManager, AsyncExitStack, asynccontextmanager, suppress
from typing import Any, Callable, TypeVar

from . import _client, _held
from ._errors import NotAcquired

__all__ = ["Client", "Held", "connect"]

_T = TypeVar("_T")


def _in_thread(call: Callable[[], _T]) -> asyncio.Future[_T]:
    """Uses a thread of its own: waits would fill a pool, and then block the release for which they wait."""
    result: Future[_T] = Future()
    result.set_running_or_notify_cancel()

    def run() -> None:
        try:
            result.set_result(call())
        except BaseException as e:  # noqa: BLE001 (the caller gets it)
            result.set_exception(e)

    threading.Thread(target=run, name="holdfast-call", daemon=True).start()
    return asyncio.wrap_future(result)


class _Lost(asyncio.Event):
    def __init__(self, held: _held.Held) -> None:
        super().__init__()
        self._held = held

    def is_set(self) -> bool:
        return not self._held.is_held


class Held:
    """A held lock, like `holdfast.Held`. Its `lost` is an `asyncio.Event`."""

    def __init__(self, held: _held.Held) -> None:
        self.name, self.token, self.check, self.progress = held.name, held.token, held.check, held.progress
        self.lost: asyncio.Event = _Lost(held)
        self._held = held
        loop = asyncio.get_running_loop()

        def report() -> None:
            with suppress(RuntimeError):  # the loop is closed
                loop.call_soon_threadsafe(self.lost.set)

        held._on_end = report
        if not held.is_held:
            self.lost.set()

    @property
    def is_held(self) -> bool:
        return self._held.is_held


class Client:
    """Has the methods and options of `holdfast.Client`. Use `lock`, `try_lock` and `elect` with `async with`."""

    def __init__(self, client: _client.Client) -> None:
        self._client = client

    def lock(self, name: str, **options: Any) -> AbstractAsyncContextManager[Held]:
        return self._holding(name, options)

    @asynccontextmanager
    async def _holding(self, name: str, options: dict[str, Any]) -> AsyncIterator[Held]:
        acquire = _client.Acquire(self._client, name, **options)
        try:
            held = await _in_thread(acquire.run)
        except asyncio.CancelledError:
            await _in_thread(acquire.cancel)
            raise
        try:
            yield Held(held)
        except BaseException:
            await _in_thread(lambda: held.__exit__(BaseException))
            raise
        await _in_thread(held.release)

    @asynccontextmanager
    async def try_lock(self, name: str, *, wait: float = 0, **options: Any) -> AsyncIterator[Held | None]:
        async with AsyncExitStack() as stack:
            held = None
            with suppress(NotAcquired):
                held = await stack.enter_async_context(self.lock(name, wait=wait, **options))
            yield held

    def elect(self, name: str, value: str, **options: Any) -> AbstractAsyncContextManager[Held]:
        return self.lock(name, value=value, **options)

    async def leader(self, name: str) -> _client.Leader | None:
        return await _in_thread(lambda: self._client.leader(name))

    async def check(self, name: str, token: int) -> bool:
        return await _in_thread(lambda: self._client.check(name, token))

    async def close(self) -> None:
        await _in_thread(self._client.close)


def connect(*endpoints: str, **settings: Any) -> Client:
    """Creates a client, with the arguments of `holdfast.connect`."""
    return Client(_client.connect(*endpoints, **settings))
