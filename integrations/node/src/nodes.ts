// Sends requests to the nodes of one cluster, and repeats them at the next node if one fails.
import { readFileSync } from "node:fs";
import http from "node:http";
import https from "node:https";
import { hostname, uptime } from "node:os";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { createSecureContext, type SecureContext } from "node:tls";
import { CallLimit, type Waiting } from "./call-limit.js";
import { Denied, HoldfastError, InvalidArgument, Unavailable, checkKeys, millis } from "./errors.js";
import * as timing from "./timing.js";
import { TlsAgent, type TlsRequestOptions } from "./tls-agent.js";

/** A setting that is not given comes from its variable, such as `HOLDFAST_ACCESS_TOKEN` or `HOLDFAST_TLS_CA`. */
export interface Settings {
  /**
   * How long a call looks for a working node. By default, that is 10 s, and a call waits behind other calls of this
   * client as long as they are answered. A given timeout limits that time too, unless the call may wait longer for a
   * lock.
   */
  timeoutMs?: number;
  accessToken?: string;
  /** Is read for each request, so that a token can be replaced while the program runs. */
  accessTokenFile?: string;
  /** The paths of PEM files. `tlsCa` can be `system`, for the authorities that Node.js trusts. */
  tlsCa?: string;
  tlsCertificate?: string;
  tlsKey?: string;
}

export interface Hold {
  name?: string;
  token: string;
  ownerLabel?: string;
  terms?: { value?: string };
  remainingMs?: string;
  notice?: WireNotice;
}

export interface WireNotice {
  remainingMs?: string;
  reason?: string;
  by?: string;
}

/** The fields of all answers that this client reads. */
export interface Body {
  header?: { leaseTime?: string; clusterId?: string; appliedIndex?: string };
  nodeId?: string;
  leaseTime?: string;
  clusterId?: string;
  serving?: boolean;
  term?: string;
  granted?: Hold & { holds?: Hold[] };
  waiting?: { holder?: Hold };
  notGranted?: { reason: string; holder?: Hold; name?: string; capacity?: number; cycle?: { name: string }[] };
  ended?: { how: string };
  notHeld?: object;
  goneHolds?: number[];
  revoking?: { hold?: number; notice?: WireNotice }[];
  current?: Hold;
  lock?: { holders?: Hold[]; waiterCount?: number };
  reason?: string;
  detail?: string;
  mayHaveHappened?: boolean;
  metadata?: Record<string, string>;
}

export interface Answer {
  body: Body;
  /** The clocks just before the request was sent. The monotonic one stands still while the machine is suspended. */
  sent: { monotonic: number; wall: number; uptime: number };
  clusterId: string;
}

export interface Limits {
  /** How long the call looks for a working node. */
  timeoutMs?: number;
  /** How long it waits for one node. */
  attemptMs?: number;
  /** Up to this much of the first attempt does not count, because a healthy node keeps the request open. */
  longPollMs?: number;
  signal?: AbortSignal;
}

/** @internal How a client reaches its cluster: over HTTP, or in memory. */
export interface Transport {
  readonly settings: { timeoutMs: number };
  /** How long a call can wait behind others that are being answered, if that is longer than the timeout. */
  readonly maxQueueMs: number;
  /** All requests but renewals need a permit of this limit. */
  readonly calls: CallLimit;
  readonly clusterId: string;
  /** The shortest time in which a node has responded. */
  readonly roundTripMs?: number;
  readonly route: Pick<Route, "close">;
  newRoute(): Transport["route"];
  call(path: string, body: object | null, limits?: Limits, route?: Transport["route"]): Promise<Answer>;
  recentLeaseTime(): string | undefined;
  leaseTime(timeoutMs: number, signal: AbortSignal): Promise<string>;
  awaitEvent(name: string, afterIndex: string, signal: AbortSignal): Promise<void>;
}

/** @internal */
export function readClocks(): Answer["sent"] {
  return { monotonic: performance.now(), wall: Date.now(), uptime: uptime() * 1000 };
}

/** @internal Sends a request as soon as the limit of open calls allows it. */
export function callWithPermit(nodes: Transport, path: string, body: object | null, waiting: Partial<Waiting>) {
  const { timeoutMs = nodes.settings.timeoutMs, signal } = waiting;
  return nodes.calls.run({ ...waiting, timeoutMs, maxWaitMs: nodes.maxQueueMs }, (leftMs) =>
    nodes.call(path, body, { timeoutMs: leftMs, attemptMs: timing.attemptTime(timeoutMs), signal }),
  );
}

/** @internal At the same time in one client; each has a connection. */
export const MAX_CALLS = 64;
const LAST_OPINION_MS = 500; // for the id of a node, after most addresses have agreed
const LEASE_TIME_MAX_AGE_MS = 10_000;
const MAX_EVENT_WAIT_MS = 5000;
const TICKS_PER_TIMEOUT = 8;
const HTTP_PORT_OFFSET = 30;
const TEMPORARY = ["", "FEATURE_LEVEL_TOO_LOW", "OVERLOADED", "REQUEST_TOO_SLOW"]; // an error of a proxy has no reason
const NOT_SENT = ["ECONNREFUSED", "ENOTFOUND", "EAI_AGAIN"];
const ERRORS: Record<number, typeof HoldfastError> = { 400: InvalidArgument, 401: Denied, 403: Denied };

const variable = (name: string) => process.env[`HOLDFAST_${name}`]?.trim() ?? "";

/** Reads a file of access tokens as a node does: "#" begins a comment at the start of a line or after a space. */
function firstToken(text: string): string {
  return text.replace(/(^|[ \t])#.*/gm, "").trim().split("\n")[0]!.trim();
}

function read(file: string): string {
  try {
    const bytes = readFileSync(file);
    if (bytes[0] === 0xfe && bytes[1] === 0xff) bytes.swap16();
    return new TextDecoder(bytes[0] === 0xff && bytes[1] === 0xfe ? "utf-16le" : "utf-8").decode(bytes);
  } catch (error) {
    throw new InvalidArgument(`cannot read ${file}: ${(error as Error).message}`);
  }
}

function parseEndpoints(given: readonly string[], hasTls: boolean): URL[] {
  const ofHttp = given.join(",") || variable("HTTP_ENDPOINTS");
  const text = ofHttp || variable("ENDPOINTS") || "127.0.0.1:7401,127.0.0.1:7402,127.0.0.1:7403";
  return (text.match(/[^,\s]+/g) ?? [text]).map((word) => {
    const whole = word.includes("://") ? word : (hasTls ? "https://" : "http://") + word;
    const url = URL.canParse(whole) ? new URL(whole) : undefined;
    const shown = word.replace(/^(\w+:\/\/)?.*@/, "$1...@").replace(/\?.*/, "?..."); // without credentials
    if (!url || !/^https?:$/.test(url.protocol) || url.username || url.password || url.search) {
      throw new InvalidArgument(`endpoint is "${shown}"; it must be like http://lock-1:7431`);
    }
    if (hasTls && url.protocol === "http:") {
      throw new InvalidArgument(`endpoint is "${shown}", but a TLS file is set; it must begin with https://`);
    }
    // The command line names the client ports. By convention, the HTTP ports have a fixed distance from them.
    if (!ofHttp) url.port = String(Number(url.port || 7401) + HTTP_PORT_OFFSET);
    return url;
  });
}

/** One node has failed, and another one can succeed. */
class Retry extends Error {
  constructor(
    problem: string,
    readonly mayHaveHappened: boolean,
  ) {
    super(problem);
  }
}

/** @internal The preferred node and the open connections for one kind of requests. */
export class Route {
  readonly agents: Record<string, http.Agent>;

  constructor(
    secureContext: SecureContext,
    public node: number,
  ) {
    const pool = { keepAlive: true, maxFreeSockets: MAX_CALLS };
    this.agents = { "http:": new http.Agent(pool), "https:": new TlsAgent({ ...pool, secureContext }) };
  }

  close(): void {
    Object.values(this.agents).forEach((agent) => agent.destroy());
  }
}

/** @internal */
export class Nodes implements Transport {
  readonly urls: URL[];
  readonly settings: Required<Settings>;
  readonly tls: { ca?: string; cert?: string; key?: string };
  /** For all requests but renewals. */
  readonly route: Route;
  readonly maxQueueMs: number;
  readonly calls = new CallLimit(MAX_CALLS);
  clusterId = "";
  roundTripMs?: number;
  /** One caller at a time asks for the lease time, and the others use its result. */
  readonly #discovery = new CallLimit(1);
  readonly #secureContext: SecureContext;
  readonly #clusterOf = new Map<number, string>();
  #comparison?: Promise<void>;
  #lastToken?: string;
  #leaseTime?: { value: string; seenAt: number };

  constructor(endpoints: readonly string[], given: Settings) {
    this.settings = {
      timeoutMs: millis("timeoutMs", given.timeoutMs ?? timing.DEFAULT_TIMEOUT_MS, 100, 86_400_000),
      accessToken: given.accessToken ?? variable("ACCESS_TOKEN"),
      accessTokenFile: given.accessTokenFile ?? (given.accessToken ? "" : variable("ACCESS_TOKEN_FILE")),
      tlsCa: given.tlsCa ?? variable("TLS_CA"),
      tlsCertificate: given.tlsCertificate ?? variable("TLS_CERTIFICATE"),
      tlsKey: given.tlsKey ?? variable("TLS_KEY"),
    };
    checkKeys("setting", given, Object.keys(this.settings));
    this.maxQueueMs = given.timeoutMs === undefined ? Infinity : 0;
    const files = [this.settings.tlsCa, this.settings.tlsCertificate, this.settings.tlsKey];
    const [ca, cert, key] = files.map((file) => (file && file !== "system" ? read(file) : undefined));
    this.urls = parseEndpoints(endpoints, files.some(Boolean));
    this.tls = { ca, cert, key: key ?? cert };
    try {
      this.#secureContext = createSecureContext(this.tls);
    } catch (error) {
      throw new InvalidArgument(`cannot use the TLS files ${files.filter(Boolean)}: ${(error as Error).message}`);
    }
    this.route = new Route(this.#secureContext, 0);
    this.headers();
  }

  newRoute(): Route {
    return new Route(this.#secureContext, this.route.node);
  }

  /** Repeats a request at one node after the other, until one answers. */
  async call(path: string, body: object | null, limits: Limits = {}, route = this.route): Promise<Answer> {
    const { timeoutMs = this.settings.timeoutMs, attemptMs = timing.attemptTime(timeoutMs), signal } = limits;
    const start = performance.now();
    let end = start + timeoutMs;
    const problems = new Map<string, string>();
    let mayHaveHappened = false;
    for (let pauseMs = timing.FIRST_RETRY_PAUSE_MS; ; pauseMs = Math.min(2 * pauseMs, timing.MAX_RETRY_PAUSE_MS)) {
      signal?.throwIfAborted();
      const node = route.node;
      try {
        return await this.#attempt(route, node, path, body, attemptMs, signal);
      } catch (error) {
        signal?.throwIfAborted();
        if (!(error instanceof Retry || error instanceof HoldfastError)) throw error;
        mayHaveHappened ||= body !== null && error.mayHaveHappened;
        if (error instanceof HoldfastError) throw Object.assign(error, { mayHaveHappened });
        if (problems.size === 0) end += Math.min(limits.longPollMs ?? 0, performance.now() - start);
        problems.set(this.urls[node]!.origin, error.message);
      }
      route.node = (node + 1) % this.urls.length;
      const details = [...problems].map((it) => it.join(": ")).join("; ");
      if (route === this.route) this.calls.failure = this.#discovery.failure = details;
      const delayMs = timing.withJitter(pauseMs);
      if (performance.now() + delayMs >= end) {
        throw new Unavailable(`no node answers (${details})`, "UNAVAILABLE", mayHaveHappened);
      }
      await sleep(delayMs);
    }
  }

  async #attempt(route: Route, node: number, path: string, data: object | null, ms: number, signal?: AbortSignal) {
    const sent = readClocks();
    const { status, body } = await this.#exchange(route, node, path, data, ms, signal);
    if (status !== 200) throw this.#failure(route, node, status, body);
    // The success of another service must not count as a renewal.
    if (!body.header && !body.nodeId && !body.term) throw new Retry("the answer is not from Holdfast", true);
    const clusterId = (body.header ?? body).clusterId || this.clusterId;
    if (clusterId && !this.clusterId) {
      await (this.#comparison ??= this.#compareClusters(node, clusterId).finally(() => (this.#comparison = undefined)));
    }
    if (!this.#acceptsCluster(node, clusterId)) {
      throw new Retry(`it belongs to the cluster ${clusterId}, not to ${this.clusterId}`, false);
    }
    if (body.header) this.#leaseTime = { value: body.header.leaseTime ?? "0", seenAt: sent.monotonic };
    if (route === this.route) {
      this.calls.answeredAt = performance.now();
      this.calls.failure = this.#discovery.failure = "";
    }
    return { body, sent, clusterId };
  }

  #failure(route: Route, node: number, status: number, problem: Body): Error {
    const { reason = "", detail = `HTTP status ${status}`, mayHaveHappened = !reason } = problem;
    if (reason === "OTHER_CLUSTER") this.#acceptsCluster(node, problem.metadata!.cluster_id!);
    if (status >= 500 || reason === "OTHER_CLUSTER" || TEMPORARY.includes(reason)) {
      return new Retry(detail, mayHaveHappened);
    }
    // The fault can be that of this address alone.
    if ([401, 403, 404].includes(status)) route.node = (node + 1) % this.urls.length;
    if (reason === "TOO_LATE") this.#leaseTime = undefined;
    return new (ERRORS[status] ?? HoldfastError)(detail, reason, mayHaveHappened);
  }

  /** Adopts the cluster of the first answer, unless another address leads to another one. */
  async #compareClusters(first: number, cluster: string): Promise<void> {
    let agreeing = 1;
    for (const [node, url] of this.urls.entries()) {
      if (node === first) continue;
      const limitMs = 2 * agreeing > this.urls.length ? LAST_OPINION_MS : timing.MAX_ATTEMPT_MS;
      const ms = timing.allowForDistance(limitMs, this.roundTripMs);
      const other = (await this.#exchange(this.route, node, "node", null, ms).catch(() => {}))?.body.clusterId;
      if (other && other !== cluster) {
        const both = `${this.urls[first]!.origin} belongs to the cluster ${cluster}, and ${url.origin} to ${other}`;
        throw new InvalidArgument(`${both}: name the nodes of one cluster only`, "OTHER_CLUSTER");
      }
      if (other) agreeing++;
    }
    this.clusterId = cluster;
  }

  #acceptsCluster(node: number, cluster: string): boolean {
    this.#clusterOf.set(node, cluster);
    // If all addresses lead to another cluster, the own one was restored from a backup or replaced.
    if (cluster !== this.clusterId && this.urls.every((_, i) => this.#clusterOf.get(i) === cluster)) {
      [this.clusterId, this.#leaseTime] = [cluster, undefined];
    }
    return cluster === this.clusterId;
  }

  recentLeaseTime(): string | undefined {
    const known = this.#leaseTime;
    return known && performance.now() - known.seenAt <= LEASE_TIME_MAX_AGE_MS ? known.value : undefined;
  }

  /** Returns a recent lease time. If none is known, one caller asks a node, and the others wait for it. */
  async leaseTime(timeoutMs: number, signal: AbortSignal): Promise<string> {
    const ask = async (leftMs: number) => this.recentLeaseTime() ?? this.#askLeaseTime(leftMs, signal);
    return this.recentLeaseTime() ?? this.#discovery.run({ timeoutMs, signal }, ask);
  }

  async #askLeaseTime(timeoutMs: number, signal: AbortSignal): Promise<string> {
    const limits = { timeoutMs, attemptMs: timing.attemptTime(this.settings.timeoutMs), signal };
    const { body: status, sent } = await this.call("node", null, limits);
    // With the time of a node that has not caught up, the leader would refuse the request as too old.
    const ofLeader = status.serving === false ? (await this.call("members", null, limits)).body.header : undefined;
    this.#leaseTime = { value: (ofLeader ?? status).leaseTime ?? "0", seenAt: sent.monotonic };
    return this.#leaseTime.value;
  }

  /** Returns when a lock has changed, and otherwise after a few seconds. */
  async awaitEvent(name: string, afterIndex: string, signal: AbortSignal): Promise<void> {
    const query = new URLSearchParams({ name, fromIndex: String(BigInt(afterIndex) + 1n) });
    const request = this.#request(this.route, this.route.node, "GET", `events?${query}`, signal);
    const timer = setTimeout(() => request.destroy(), MAX_EVENT_WAIT_MS);
    const hasChanged = await new Promise<boolean>((resolve) => {
      request.on("response", (events) => events.on("data", (text) => text.includes('"kind"') && resolve(true)));
      request.on("error", () => resolve(false)).on("close", () => resolve(false));
      request.end();
    });
    clearTimeout(timer);
    request.destroy();
    if (!hasChanged && !signal.aborted) await sleep(timing.withJitter(500)); // without a stream, the caller polls
  }

  #readToken(): string {
    const file = this.settings.accessTokenFile;
    const token = file ? firstToken(read(file)) : this.settings.accessToken.trim();
    if (!(file ? /^[!-~]+$/ : /^[!-~]*$/).test(token)) {
      throw new InvalidArgument(`the access token ${file && `in ${file} `}must be one word of printable ASCII`);
    }
    return token;
  }

  headers(): http.OutgoingHttpHeaders {
    try {
      this.#lastToken = this.#readToken();
    } catch (error) {
      // A file that is being replaced can be empty or missing for a moment.
      if (this.#lastToken === undefined) throw error;
    }
    const token = this.#lastToken;
    return {
      "Content-Type": "application/json",
      "User-Agent": `Node.js process ${hostname()} ${process.pid}`.replace(/[^ -~]/g, "?"),
      ...(token && { Authorization: `Bearer ${token}` }),
      ...(this.clusterId && { "Holdfast-Cluster-Id": this.clusterId }),
    };
  }

  apiOf(node: number): string {
    const url = this.urls[node % this.urls.length]!;
    return `${url.origin}${url.pathname.replace(/\/+$/, "")}/v1/`;
  }

  #request(route: Route, node: number, method: string, path: string, signal?: AbortSignal): http.ClientRequest {
    const { protocol } = this.urls[node]!;
    const options = { method, agent: route.agents[protocol], headers: this.headers(), signal };
    if (protocol === "http:") return http.request(this.apiOf(node) + path, options);
    // A request that has no connection yet emits no event when it is destroyed, so its agent must be told.
    const abandoned = new AbortController();
    const withSignal: TlsRequestOptions = { ...options, abandoned: abandoned.signal };
    const request = https.request(this.apiOf(node) + path, withSignal);
    const destroy = request.destroy.bind(request);
    request.destroy = (error) => (destroy(error), abandoned.abort(), request);
    return request;
  }

  #exchange(route: Route, node: number, path: string, data: object | null, ms: number, signal?: AbortSignal) {
    return new Promise<{ status: number; body: Body }>((resolve, reject) => {
      const text = data ? JSON.stringify(data) : undefined;
      const request = this.#request(route, node, data ? "POST" : "GET", path, signal);
      // A blocked event loop counts as one tick however long it lasts, so the timeout measures the node.
      let ticks = TICKS_PER_TIMEOUT;
      let hasProgressed = () => false;
      const timer = setInterval(() => {
        if (hasProgressed()) ticks = TICKS_PER_TIMEOUT;
        else if (--ticks === 0) request.destroy(new Error("timed out"));
      }, ms / TICKS_PER_TIMEOUT);
      request.on("close", () => clearInterval(timer)).on("error", (error) => reject(explain(error, request)));
      let sentAt = performance.now();
      request.on("finish", () => (sentAt = performance.now())); // the time to connect does not count
      request.on("response", (response) => {
        if (response.statusCode === 200) {
          this.roundTripMs = Math.min(this.roundTripMs ?? Infinity, performance.now() - sentAt);
        }
        const status = response.statusCode ?? 0;
        // A large answer on a narrow link can take longer than an attempt. Only silence ends it.
        const socket = response.socket;
        let received = socket.bytesRead;
        hasProgressed = () => {
          const before = received;
          received = socket.bytesRead;
          return received > before;
        };
        json(response).then(
          (body) => resolve({ status, body: (body ?? {}) as Body }),
          () => reject(new Retry(`the answer with HTTP status ${status} is incomplete or not from Holdfast`, true)),
        );
      });
      request.end(text);
    });
  }
}

function explain({ code = "", message }: NodeJS.ErrnoException, request: http.ClientRequest): Retry {
  if (code === "HPE_INVALID_CONSTANT") {
    return new Retry("this port does not speak HTTP/1; use the HTTP port of the node, such as 7431", true);
  }
  if (/^(?!ERR_SSL).*CERT|^UNABLE_TO_VERIFY/.test(code)) {
    const advice = "check HOLDFAST_TLS_CA or tlsCa, and the host name";
    return new Retry(`its certificate is not trusted: ${message}; ${advice}`, false);
  }
  let problem = message || code;
  if (/^ERR_SSL.*ALERT_.*(CERTIFICATE|UNKNOWN_CA)/.test(code)) {
    problem = `it refuses the certificate of this client: ${code}; check HOLDFAST_TLS_CERTIFICATE or tlsCertificate`;
  } else if (code === "ECONNRESET" && request.protocol === "http:") {
    problem += "; if this port uses TLS, set HOLDFAST_TLS_CA or tlsCa";
  }
  return new Retry(problem, !!request.socket && !NOT_SENT.includes(code));
}
