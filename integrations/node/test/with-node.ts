// The real node for tests, and traces and metrics with it. ClientToolsIT runs this.
import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { test } from "node:test";
import * as api from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import { MeterProvider, MetricReader } from "@opentelemetry/sdk-metrics";
import { InMemorySpanExporter, SimpleSpanProcessor, TracerProvider } from "@opentelemetry/sdk-trace";
import { InMemoryCluster, enableOpenTelemetry, overwrite, startNode } from "holdfast";
import { ttlMs, until } from "./support.js";

class Reader extends MetricReader {
  protected async onShutdown(): Promise<void> {}
  protected async onForceFlush(): Promise<void> {}
}

api.context.setGlobalContextManager(new AsyncLocalStorageContextManager());

/** It enables the client before the SDK, which must work too. */
function telemetry() {
  const [exporter, reader] = [new InMemorySpanExporter(), new Reader()];
  api.trace.disable();
  api.metrics.disable();
  enableOpenTelemetry(api);
  api.trace.setGlobalTracerProvider(new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }));
  api.metrics.setGlobalMeterProvider(new MeterProvider({ readers: [reader] }));
  const spans = (name: string) => exporter.getFinishedSpans().filter((it) => it.name === `holdfast ${name}`);
  /** The count of each series, by its name and the values of its labels. */
  const metrics = async () => {
    const all = (await reader.collect()).resourceMetrics.scopeMetrics[0]!.metrics;
    const series = all.flatMap(({ descriptor, dataPoints }) =>
      dataPoints.map(({ attributes, value }) => [
        [descriptor.name.replace("holdfast.client.", ""), ...Object.values(attributes)].join(" "),
        typeof value === "number" ? value : value.count,
      ]),
    );
    return Object.fromEntries(series) as Record<string, number>;
  };
  return { spans, metrics };
}

test("a waiter links to its holder, and the node ends with its block", async () => {
  const { spans, metrics } = telemetry();
  let endpoint: string;
  {
    await using node = await startNode();
    const [locks, other] = [node.connect(), node.connect()];
    endpoint = node.endpoint;
    const held = await locks.lock("orders", { ttlMs });
    assert.equal(await other.tryWithLock("orders", () => {}), null);
    const tracer = api.trace.getTracer("test");
    const waiter = tracer.startActiveSpan("request", () => other.withLock(["free", "orders"], { ttlMs }, () => {}));
    await until(async () => (await locks.get("orders"))!.waiters > 0);
    await held.release();
    await waiter;

    const [holder, , waited] = spans("acquire");
    const attributes = { "holdfast.lock": ["orders"], "holdfast.token": Number(held.token), "holdfast.result": "granted" };
    const link = holder!.spanContext();
    assert.deepEqual(holder!.attributes, attributes);
    assert.deepEqual(
      spans("acquire").map((span) => span.links.map(({ context }) => context.traceId + context.spanId)),
      [[], [link.traceId + link.spanId], [link.traceId + link.spanId]],
    );
    assert.ok(spans("hold").some((it) => it.parentSpanContext?.spanId === waited!.parentSpanContext!.spanId));
    assert.deepEqual(await metrics(), { "acquire granted": 2, "acquire held": 1, held: 2, holds: 0 });
  }
  await assert.rejects(fetch(`${endpoint}/readyz`));
});

test("a loss and a refusal are errors", async () => {
  const [{ spans, metrics }, cluster] = [telemetry(), new InMemoryCluster()];
  using database = new DatabaseSync(":memory:");
  database.exec("CREATE TABLE t (id, a, last_fencing_token); INSERT INTO t VALUES (1, 0, 7)");
  const held = await cluster.connect().lock("orders");
  cluster.expire("orders");
  await assert.rejects(held.release(), { name: "LockLost" });
  await assert.rejects(overwrite(database, 5n, "t", { set: { a: 1 }, where: { id: 1 } }), { name: "StaleToken" });

  assert.deepEqual(spans("hold").map((it) => it.status.message), ["the cluster has ended it"]);
  assert.deepEqual(spans("refusal").map((it) => it.attributes["holdfast.newest_token"]), [7]);
  assert.deepEqual(await metrics(), { "acquire granted": 1, held: 1, holds: 0, lost: 1, refused: 1 });
});

test("a missing program is named", async (t) => {
  const { PATH } = process.env;
  t.after(() => void (process.env.PATH = PATH));
  process.env.PATH = "/nowhere";
  await assert.rejects(startNode(), /install the program holdfast/);
});

test("a failing span processor does not change the result of a block", async () => {
  telemetry();
  const exporter = new InMemorySpanExporter();
  const failing = new SimpleSpanProcessor({ exporter });
  failing.onEnd = () => assert.fail("no exporter");
  api.trace.disable();
  api.trace.setGlobalTracerProvider(new TracerProvider({ spanProcessors: [failing] }));

  assert.equal(await new InMemoryCluster().connect().withLock("orders", { ttlMs }, () => "done"), "done");
});
