"""Traces and metrics through the API of OpenTelemetry. See docs/developers/telemetry.md."""

from __future__ import annotations

import functools
import importlib
import logging
import threading
import time
from collections.abc import Callable
from typing import Any, TypeVar, cast

from ._errors import HoldfastError, UsageError

_SCOPE = "io.holdfast.client"
_BUCKETS = 0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10, 60, 300, 3600
_REFUSALS = "HELD", "TIMED_OUT", "DEADLOCK", "OTHER_KIND"
_MAX_LINKS = 32
_Step = TypeVar("_Step", bound=Callable[..., Any])


def _harmless(step: _Step) -> _Step:
    """Logs the exception of a span processor or an exporter, which must not change what happens to a lock."""

    @functools.wraps(step)
    def guarded(*args: Any, **kwargs: Any) -> Any:
        try:
            return step(*args, **kwargs)
        except Exception:
            logging.getLogger("holdfast").exception("OpenTelemetry has failed, so a span or a measurement is missing")
            return None

    return cast(_Step, guarded)


class _Instruments:
    def __init__(self, tracer_provider: object, meter_provider: object) -> None:
        self.trace: Any = importlib.import_module("opentelemetry.trace")
        self.context: Any = importlib.import_module("opentelemetry.context")
        self.tracer = self.trace.get_tracer(_SCOPE, tracer_provider=tracer_provider)
        meter = importlib.import_module("opentelemetry.metrics").get_meter(_SCOPE, meter_provider=meter_provider)

        def seconds(name: str, description: str) -> Any:
            return meter.create_histogram(name, "s", description, explicit_bucket_boundaries_advisory=_BUCKETS)

        self.waits = seconds("holdfast.client.acquire", "Requests for locks, including the wait")
        self.hold_times = seconds("holdfast.client.held", "How long locks were held")
        self.holds = meter.create_up_down_counter("holdfast.client.holds", "", "Locks that are held now")
        self.losses = meter.create_counter("holdfast.client.lost", "", "Locks that were lost")
        self.refusals = meter.create_counter("holdfast.client.refused", "", "Writes that a guard has refused")


_instruments: _Instruments | None = None


def enable_opentelemetry(*, tracer_provider: object = None, meter_provider: object = None) -> None:
    """Traces and measures all clients and guards of this process, by default with the global providers."""
    global _instruments
    try:
        _instruments = _Instruments(tracer_provider, meter_provider)
    except ImportError as e:
        raise UsageError(f"cannot enable OpenTelemetry: {e}; install the package opentelemetry-api") from e


@_harmless
def begin_wait(names: list[str]) -> Wait | None:
    return Wait(_instruments, names) if _instruments else None


@_harmless
def report_refusal(resource: str, token: int, newest: int) -> None:
    if it := _instruments:
        attributes = {"holdfast.resource": resource, "holdfast.token": token, "holdfast.newest_token": newest}
        it.refusals.add(1)
        span = it.tracer.start_span("holdfast refusal", attributes=attributes)
        span.set_status(it.trace.StatusCode.ERROR, "stale token")
        span.end()


class Wait:
    """The span of one request for a lock. It begins in the thread or task of the caller."""

    def __init__(self, instruments: _Instruments, names: list[str]) -> None:
        self._instruments, self._names, self._start = instruments, names, time.monotonic()
        self._parent = instruments.context.get_current()
        self._linked: set[str] = set()
        self._span = instruments.tracer.start_span(
            "holdfast acquire", self._parent, instruments.trace.SpanKind.CLIENT, {"holdfast.lock": names}
        )
        own = self._span.get_span_context()
        is_exported = self._span.is_recording() and own.trace_flags.sampled
        self.traceparent = f"00-{own.trace_id:032x}-{own.span_id:016x}-01" if is_exported else ""

    @_harmless
    def link(self, traceparent: str | None) -> None:
        """Links to the span with which a holder has asked for the lock."""
        if traceparent and traceparent not in self._linked and len(self._linked) < _MAX_LINKS:
            self._linked.add(traceparent)
            trace = self._instruments.trace
            _, trace_id, span_id, flags = (int(it, 16) for it in traceparent.split("-"))
            self._span.add_link(trace.SpanContext(trace_id, span_id, True, trace.TraceFlags(flags)))

    @_harmless
    def granted(self, token: int) -> None:
        self._end("granted", {"holdfast.token": token})

    @_harmless
    def failed(self, error: BaseException) -> None:
        if isinstance(error, HoldfastError) and error.reason in _REFUSALS:
            self._end(error.reason.lower(), {})
            return
        self._span.record_exception(error)
        self._span.set_status(self._instruments.trace.StatusCode.ERROR)
        self._end("failed", {})

    def _end(self, result: str, attributes: dict[str, Any]) -> None:
        self._span.set_attributes({"holdfast.result": result, **attributes})
        self._instruments.waits.record(time.monotonic() - self._start, {"result": result})
        self._span.end()

    @_harmless
    def begin_hold(self, token: int) -> Holding | None:
        attributes = {"holdfast.lock": self._names, "holdfast.token": token}
        span = self._instruments.tracer.start_span("holdfast hold", self._parent, attributes=attributes)
        return Holding(self._instruments, span)


class Holding:
    """The span of a lock that the client renews. Any thread can end it, and only the first end counts."""

    def __init__(self, instruments: _Instruments, span: Any) -> None:
        self._instruments, self._span, self._start = instruments, span, time.monotonic()
        self._once = threading.Lock()
        instruments.holds.add(1)

    @_harmless
    def end(self, cause_of_loss: str) -> None:
        if not self._once.acquire(blocking=False):
            return
        it = self._instruments
        if cause_of_loss:
            self._span.set_status(it.trace.StatusCode.ERROR, cause_of_loss)
            it.losses.add(1)
        self._span.set_attribute("holdfast.result", "lost" if cause_of_loss else "released")
        it.holds.add(-1)
        it.hold_times.record(time.monotonic() - self._start)
        self._span.end()
