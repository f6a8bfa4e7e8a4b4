"""A service for TelemetryIT, which describes its commands."""

import json
import os
import statistics
import sys
import time
from collections.abc import Sequence
from contextlib import ExitStack, closing
from http.client import HTTPConnection

from opentelemetry import metrics, trace
from opentelemetry.sdk.metrics import MeterProvider
from opentelemetry.sdk.metrics.export import InMemoryMetricReader
from opentelemetry.sdk.trace import ReadableSpan, TracerProvider
from opentelemetry.sdk.trace.export import BatchSpanProcessor, SpanExporter, SpanExportResult

import holdfast


class Exporter(SpanExporter):
    """Counts spans, and sends them to a collector in Zipkin's format, for which conda-forge has no exporter."""

    count = 0

    def export(self, spans: Sequence[ReadableSpan]) -> SpanExportResult:
        self.count += len(spans)
        if collector := os.environ.get("COLLECTOR"):
            body = json.dumps([as_zipkin(it) for it in spans])
            with closing(HTTPConnection(collector)) as connection:
                connection.request("POST", "/api/v2/spans", body, {"Content-Type": "application/json"})
                connection.getresponse().read()
        return SpanExportResult.SUCCESS


def as_zipkin(span: ReadableSpan) -> dict[str, object]:
    return {
        "traceId": f"{span.context.trace_id:032x}",
        "id": f"{span.context.span_id:016x}",
        **({"parentId": f"{span.parent.span_id:016x}"} if span.parent else {}),
        "name": span.name,
        "timestamp": span.start_time // 1000,
        "duration": (span.end_time - span.start_time) // 1000,
        "localEndpoint": {"serviceName": "billing-python"},
        "tags": {name: str(value) for name, value in span.attributes.items()},
    }


def timed() -> float:
    start = time.perf_counter()
    with locks.lock("shop/timed"):
        pass
    return time.perf_counter() - start


exporter, traces, open_blocks = Exporter(), TracerProvider(), ExitStack()
if os.environ.get("TRACED"):
    traces.add_span_processor(BatchSpanProcessor(exporter))
    trace.set_tracer_provider(traces)
    metrics.set_meter_provider(MeterProvider([InMemoryMetricReader()]))
    holdfast.enable_opentelemetry()
locks = holdfast.connect(timeout=60)
for line in sys.stdin:
    verb, argument = line.split()
    result = 0
    if verb == "time":
        result = round(statistics.median(timed() for _ in range(int(argument))) * 1e6)
    elif verb == "lock":
        open_blocks.enter_context(traces.get_tracer("test").start_as_current_span("write invoice"))
        open_blocks.enter_context(locks.lock(argument))
    else:
        open_blocks.close()
    traces.force_flush()
    print(result, exporter.count, flush=True)
    exporter.count = 0
