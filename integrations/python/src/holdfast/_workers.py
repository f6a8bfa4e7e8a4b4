"""The threads, tasks and child processes of the program."""

from __future__ import annotations

import logging
import os
import sys
import threading
import weakref
from contextlib import suppress
from contextvars import ContextVar
from pathlib import Path
from types import FrameType
from typing import TYPE_CHECKING, Any, Union

if TYPE_CHECKING:
    import asyncio

Worker = Union[threading.Thread, "asyncio.Task[Any]"]

log = logging.getLogger("holdfast")


def current_worker() -> Worker:
    """Returns the running task, or else the thread."""
    task: Worker | None = None
    if "asyncio" in sys.modules:
        with suppress(RuntimeError):  # no event loop runs
            task = sys.modules["asyncio"].current_task()
    return task or threading.current_thread()


class Caller:
    """Stands for one thread or task in one context of `contextvars`.

    A server gives each request its own context, so the requests that follow each other in a thread are other callers.
    """

    def __init__(self, worker: Worker) -> None:
        self.worker = weakref.ref(worker)


_caller: ContextVar[Caller] = ContextVar("holdfast_caller")


def known_caller() -> Caller | None:
    """Returns None if the present caller has never taken a lock for a transaction."""
    caller = _caller.get(None)
    return caller if caller and caller.worker() is current_worker() else None  # a new task inherits the context


def current_caller() -> Caller:
    caller = known_caller()
    if not caller:
        caller = Caller(current_worker())
        _caller.set(caller)
    return caller


def outside_contextlib(frame: FrameType) -> FrameType:
    """Returns the frame of the program that uses an exit stack or a `contextmanager`, or else the frame itself."""
    while frame.f_back and frame.f_globals.get("__name__") == "contextlib":
        frame = frame.f_back
    return frame


def as_task(worker: Worker) -> asyncio.Task[Any] | None:
    """Returns None for a thread. Its class cannot tell, because gevent replaces `threading.Thread` by a subclass."""
    return None if hasattr(worker, "is_alive") else worker


def has_ended(worker: Worker) -> bool:
    task = as_task(worker)
    return task.done() if task else worker not in threading.enumerate()


def has_returned(worker: Worker) -> bool:
    """Tells whether a task has ended with a result, so that another task can continue its work."""
    task = as_task(worker)
    if not task or not task.done() or task.cancelled():
        return False
    return getattr(task, "_exception", None) is None  # `exception()` would stop asyncio from logging it


def remaining_work() -> str:
    """Names a thread or child process that can still work at the end of the program, or returns an empty text."""
    names = {it.ident: it.name for it in threading.enumerate()}
    for ident in (names.keys() | sys._current_frames().keys()) - {threading.get_ident()}:
        name = names.get(ident, f"with the id {ident}")
        if not name.startswith("holdfast-"):
            return f"the thread {name}"
    return "a child process" if _has_child_process() else ""


def _has_child_process() -> bool:
    if sys.platform == "win32":  # it has no list of children
        import gc
        import multiprocessing
        import subprocess

        started = [it for it in gc.get_objects() if type(it) is subprocess.Popen]
        return bool(multiprocessing.active_children()) or any(it.poll() is None for it in started)
    with suppress(OSError):  # only Linux has these files
        return any(map(_is_working, _children_in_linux()))
    try:
        if hasattr(os, "waitid"):  # it leaves the exit code for the program, so an ended child counts too
            os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOHANG | os.WNOWAIT)
        else:
            while os.waitpid(-1, os.WNOHANG)[0]:
                pass  # this one has ended
    except ChildProcessError:
        return False
    return True


def _children_in_linux() -> list[str]:
    return [pid for it in Path("/proc/self/task").iterdir() for pid in (it / "children").read_text().split()]


def _is_working(pid: str) -> bool:
    """A child stays in the list after its end, and `multiprocessing` leaves one that only cleans up."""
    command = Path("/proc", pid, "cmdline").read_bytes()
    is_zombie = Path("/proc", pid, "stat").read_text().rpartition(")")[2].split()[0] == "Z"
    return not is_zombie and b"multiprocessing.resource_tracker" not in command
