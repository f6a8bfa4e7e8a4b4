// Traces and metrics through the API of OpenTelemetry. See docs/developers/telemetry.md.
import { HoldfastError, InvalidArgument, warn } from "./errors.js";

type Attributes = Record<string, string | number | string[]>;

interface SpanContext {
  traceId: string;
  spanId: string;
  traceFlags: number;
  isRemote?: boolean;
}

interface Span {
  spanContext(): SpanContext;
  isRecording(): boolean;
  addLink(link: { context: SpanContext }): unknown;
  setAttributes(attributes: Attributes): unknown;
  setStatus(status: { code: number; message?: string }): unknown;
  recordException(error: Error | string): void;
  end(): void;
}

interface Tracer {
  startSpan(name: string, options: { kind?: number; attributes?: Attributes }, context?: unknown): Span;
}

interface MetricOptions {
  description?: string;
  unit?: string;
  advice?: { explicitBucketBoundaries?: number[] };
}

interface Meter {
  createHistogram(name: string, options: MetricOptions): { record(value: number, attributes?: Attributes): void };
  createCounter(name: string, options: MetricOptions): { add(value: number): void };
  createUpDownCounter(name: string, options: MetricOptions): { add(value: number): void };
}

/** The parts of the module `@opentelemetry/api` that the client uses. */
export interface OpenTelemetryApi {
  context: { active(): unknown };
  trace: { getTracer(name: string): Tracer };
  metrics: { getMeter(name: string): Meter };
  SpanKind: { CLIENT: number };
  SpanStatusCode: { ERROR: number };
}

const SCOPE = "io.holdfast.client";
const BUCKETS = [0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10, 60, 300, 3600];
const REFUSALS = ["HELD", "TIMED_OUT", "DEADLOCK", "OTHER_KIND"];
const MAX_LINKS = 32;

function instrumentsOf(api: OpenTelemetryApi) {
  const meter = api.metrics.getMeter(SCOPE);
  const seconds = (name: string, description: string) =>
    meter.createHistogram(name, { description, unit: "s", advice: { explicitBucketBoundaries: BUCKETS } });
  return {
    api,
    tracer: api.trace.getTracer(SCOPE),
    waits: seconds("holdfast.client.acquire", "Requests for locks, including the wait"),
    holdTimes: seconds("holdfast.client.held", "How long locks were held"),
    holds: meter.createUpDownCounter("holdfast.client.holds", { description: "Locks that are held now" }),
    losses: meter.createCounter("holdfast.client.lost", { description: "Locks that were lost" }),
    refusals: meter.createCounter("holdfast.client.refused", { description: "Writes that a guard has refused" }),
  };
}

type Instruments = ReturnType<typeof instrumentsOf>;

let given: OpenTelemetryApi | undefined;
let made: Instruments | undefined;

/**
 * Returns the instruments, which are created at their first use. Instruments that are created before the SDK has
 * started would never pass their metrics on to it.
 */
const instruments = () => given && (made ??= instrumentsOf(given));

/**
 * Traces and measures all clients and guards of this process with the global providers.
 *
 * @param api the result of `import * as api from "@opentelemetry/api"`, version 1.9 or newer
 */
export function enableOpenTelemetry(api: OpenTelemetryApi): void {
  if (!api?.trace || !api.metrics || !api.context || !api.SpanKind) {
    throw new InvalidArgument('the argument must be the result of `import * as api from "@opentelemetry/api"`');
  }
  [given, made] = [api, undefined];
}

/** Returns a token as a number, or as a string if it is so large that a number would round it. */
const tokenValue = (token: string | bigint) => (Number.isSafeInteger(Number(token)) ? Number(token) : String(token));

const secondsSince = (start: number) => (performance.now() - start) / 1000;

/** Reports the exception of a span processor or an exporter, which must not change what happens to a lock. */
function harmless<T>(step: () => T): T | undefined {
  try {
    return step();
  } catch (error) {
    warn(`OpenTelemetry has failed, so a span or a measurement is missing: ${String(error)}`);
    return undefined;
  }
}

/** @internal */
export function beginWait(names: readonly string[]): Wait | undefined {
  return (
    given &&
    harmless(() => {
      const it = instruments();
      return it && new Wait(it, [...names]);
    })
  );
}

/** @internal */
export function reportRefusal(resource: string, token: bigint, newest: bigint): void {
  const it = instruments();
  if (!it) return;
  const attributes = {
    "holdfast.resource": resource,
    "holdfast.token": tokenValue(token),
    "holdfast.newest_token": tokenValue(newest),
  };
  it.refusals.add(1);
  harmless(() => {
    const span = it.tracer.startSpan("holdfast refusal", { attributes });
    span.setStatus({ code: it.api.SpanStatusCode.ERROR, message: "stale token" });
    span.end();
  });
}

/** @internal The span of one request for a lock. */
export class Wait {
  readonly traceparent?: string;
  readonly #parent: unknown;
  readonly #span: Span;
  readonly #start = performance.now();
  readonly #linked = new Set<string>();

  constructor(
    private readonly instruments: Instruments,
    private readonly names: string[],
  ) {
    const { api, tracer } = instruments;
    const options = { kind: api.SpanKind.CLIENT, attributes: { "holdfast.lock": names } };
    this.#parent = api.context.active();
    this.#span = tracer.startSpan("holdfast acquire", options, this.#parent);
    const { traceId, spanId, traceFlags } = this.#span.spanContext();
    if (this.#span.isRecording() && traceFlags & 1) this.traceparent = `00-${traceId}-${spanId}-01`;
  }

  /** Links to the span with which a holder has asked for the lock. */
  link(traceparent?: string): void {
    if (!traceparent || this.#linked.has(traceparent) || this.#linked.size >= MAX_LINKS) return;
    this.#linked.add(traceparent);
    const [, traceId = "", spanId = "", flags = ""] = traceparent.split("-");
    this.#span.addLink({ context: { traceId, spanId, traceFlags: parseInt(flags, 16), isRemote: true } });
  }

  granted(token: string): void {
    this.#end("granted", { "holdfast.token": tokenValue(token) });
  }

  failed(error: unknown): void {
    if (error instanceof HoldfastError && REFUSALS.includes(error.reason)) return this.#end(error.reason.toLowerCase());
    this.#span.recordException(error instanceof Error ? error : String(error));
    this.#span.setStatus({ code: this.instruments.api.SpanStatusCode.ERROR });
    this.#end("failed");
  }

  #end(result: string, attributes: Attributes = {}): void {
    this.#span.setAttributes({ "holdfast.result": result, ...attributes });
    harmless(() => this.#span.end());
    this.instruments.waits.record(secondsSince(this.#start), { result });
  }

  /** Begins the span of a lock that the client renews. The result ends it; only its first call counts. */
  beginHold(token: string): (causeOfLoss?: string) => void {
    const { api, tracer, holds, holdTimes, losses } = this.instruments;
    const attributes = { "holdfast.lock": this.names, "holdfast.token": tokenValue(token) };
    const span = harmless(() => tracer.startSpan("holdfast hold", { attributes }, this.#parent));
    const start = performance.now();
    let hasEnded = false;
    holds.add(1);
    return (causeOfLoss) => {
      if (hasEnded) return;
      hasEnded = true;
      if (causeOfLoss) {
        span?.setStatus({ code: api.SpanStatusCode.ERROR, message: causeOfLoss });
        losses.add(1);
      }
      span?.setAttributes({ "holdfast.result": causeOfLoss ? "lost" : "released" });
      harmless(() => span?.end());
      holds.add(-1);
      holdTimes.record(secondsSince(start));
    };
  }
}
