"""The fixture for pytest, and traces and metrics with its node. ClientToolsIT runs this."""

import asyncio
import sqlite3
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import pytest
from opentelemetry.sdk.metrics import MeterProvider
from opentelemetry.sdk.metrics.export import InMemoryMetricReader
from opentelemetry.sdk.trace import ReadableSpan, SpanProcessor, TracerProvider
from opentelemetry.sdk.trace.export import SimpleSpanProcessor
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter

import holdfast
from holdfast.guard import overwrite
from holdfast.testing import InMemoryCluster, RealNode


class Telemetry:
    def __init__(self) -> None:
        self._spans, self._metrics, traces = InMemorySpanExporter(), InMemoryMetricReader(), TracerProvider()
        traces.add_span_processor(SimpleSpanProcessor(self._spans))
        self.tracer = traces.get_tracer("test")
        holdfast.enable_opentelemetry(tracer_provider=traces, meter_provider=MeterProvider([self._metrics]))

    def spans(self, name: str) -> list[ReadableSpan]:
        return [it for it in self._spans.get_finished_spans() if it.name == f"holdfast {name}"]

    def metrics(self) -> dict[str, int]:
        """Returns the count of each series, by its name and the values of its labels."""
        return {
            " ".join([metric.name.removeprefix("holdfast.client."), *point.attributes.values()]): (
                point.count if hasattr(point, "count") else point.value
            )
            for metric in self._metrics.get_metrics_data().resource_metrics[0].scope_metrics[0].metrics
            for point in metric.data.data_points
        }


@pytest.fixture
def telemetry() -> Telemetry:
    return Telemetry()


def until(condition: Callable[[], object]) -> None:
    end = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < end
        time.sleep(0.005)


def test_a_waiter_links_to_its_holder(holdfast_node: RealNode, telemetry: Telemetry) -> None:
    async def wait() -> None:
        with telemetry.tracer.start_as_current_span("request"):
            async with holdfast_node.connect_async().lock_all(["free", "orders"], ttl=600):
                pass

    with holdfast.connect(timeout=60) as locks, ThreadPoolExecutor() as threads:
        with locks.lock("orders", ttl=600) as held:
            assert locks.try_lock("orders") is None
            waiter = threads.submit(asyncio.run, wait())
            until(lambda: locks.get("orders").waiters)
        waiter.result()

    holder, refused, waited = telemetry.spans("acquire")
    assert holder.attributes == {"holdfast.lock": ("orders",), "holdfast.token": held.token, "holdfast.result": "granted"}
    links = [[(it.context.trace_id, it.context.span_id) for it in span.links] for span in (holder, refused, waited)]
    assert links == [[], *[[(holder.context.trace_id, holder.context.span_id)]] * 2]
    assert waited.parent and waited.parent in [it.parent for it in telemetry.spans("hold")]
    assert telemetry.metrics() == {"acquire granted": 2, "acquire held": 1, "held": 2, "holds": 0}


def test_a_loss_and_a_refusal_are_errors(telemetry: Telemetry) -> None:
    cluster = InMemoryCluster()
    with cluster.connect() as locks, closing(sqlite3.connect(":memory:")) as database:
        database.executescript("CREATE TABLE t (id, a, last_fencing_token); INSERT INTO t VALUES (1, 0, 7)")
        held = locks.lock("orders")
        cluster.expire("orders")
        until(lambda: telemetry.metrics().get("held"))
        with pytest.raises(holdfast.LockLost):
            held.release()
        with pytest.raises(holdfast.StaleToken):
            overwrite(database, 5, "t", {"a": 1}, where={"id": 1})

    (hold,), (refusal,) = telemetry.spans("hold"), telemetry.spans("refusal")
    assert (hold.attributes["holdfast.result"], hold.status.description) == ("lost", "its lease was not renewed in time")
    assert (refusal.attributes["holdfast.token"], refusal.attributes["holdfast.newest_token"]) == (5, 7)
    assert telemetry.metrics() == {"acquire granted": 1, "held": 1, "holds": 0, "lost": 1, "refused": 1}


def test_a_missing_program_is_named(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", "/nowhere")
    with pytest.raises(holdfast.HoldfastError, match="install the program holdfast"):
        RealNode()


def test_a_failing_span_processor_changes_nothing_and_its_interrupt_frees_the_lock(holdfast_node: RealNode) -> None:
    errors = [KeyboardInterrupt()]

    class Failing(SpanProcessor):
        def on_end(self, span: ReadableSpan) -> None:
            raise errors.pop() if errors else RuntimeError("no exporter")

    traces = TracerProvider()
    traces.add_span_processor(Failing())
    holdfast.enable_opentelemetry(tracer_provider=traces)
    locks = holdfast_node.connect()

    with pytest.raises(KeyboardInterrupt), locks.lock("interrupted"):
        pass
    with locks.lock("interrupted", wait=30) as held:
        assert held.token > 0
