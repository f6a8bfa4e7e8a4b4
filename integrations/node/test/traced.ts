// A service for TelemetryIT, which describes its commands.
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import * as api from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import { JaegerExporter } from "@opentelemetry/exporter-jaeger";
import { resourceFromAttributes } from "@opentelemetry/resources";
import { MeterProvider, MetricReader } from "@opentelemetry/sdk-metrics";
import { BatchSpanProcessor, InMemorySpanExporter, TracerProvider, type SpanExporter } from "@opentelemetry/sdk-trace";
import { connect, enableOpenTelemetry } from "holdfast";

class Reader extends MetricReader {
  protected async onShutdown(): Promise<void> {}
  protected async onForceFlush(): Promise<void> {}
}

const { COLLECTOR, TRACED } = process.env;
const inMemory = new InMemorySpanExporter();
const exporter = COLLECTOR ? (new JaegerExporter({ endpoint: `http://${COLLECTOR}/api/traces` }) as SpanExporter) : inMemory;
const resource = resourceFromAttributes({ "service.name": "checkout-node" });
const traces = new TracerProvider({ resource, spanProcessors: [new BatchSpanProcessor({ exporter })] });
if (TRACED) {
  api.context.setGlobalContextManager(new AsyncLocalStorageContextManager());
  api.trace.setGlobalTracerProvider(traces);
  api.metrics.setGlobalMeterProvider(new MeterProvider({ readers: [new Reader()] }));
  enableOpenTelemetry(api);
}
const locks = connect([], { timeoutMs: 60_000 });

async function medianMicros(count: number): Promise<number> {
  const times: number[] = [];
  while (times.length < count) {
    const start = performance.now();
    await locks.withLock("shop/timed", () => {});
    times.push(performance.now() - start);
  }
  return Math.round(1000 * times.sort((a, b) => a - b)[count >> 1]!);
}

const pay = (name: string) =>
  traces.getTracer("test").startActiveSpan("pay order", async (span) => {
    await locks.withLock(name, () => sleep(50));
    span.end();
    return 0;
  });

for await (const line of createInterface(process.stdin)) {
  const [verb, argument = ""] = line.split(" ");
  const result = await (verb === "time" ? medianMicros(Number(argument)) : pay(argument));
  await traces.forceFlush();
  console.log(`${result} ${inMemory.getFinishedSpans().length}`);
  inMemory.reset();
}
