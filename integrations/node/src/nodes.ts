// Sends requests to the nodes of one cluster, and repeats them at another address if one fails.
import { hostname, uptime } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { AddressList, type Address } from "./addresses.js";
import { CallLimit, type Waiting } from "./call-limit.js";
import { AccessToken, TlsFiles } from "./credentials.js";
import { Denied, HoldfastError, InvalidArgument, Unavailable, warn } from "./errors.js";
import type { Failures } from "./failures.js";
import { KnownCluster } from "./known-cluster.js";
import { LateRequests } from "./late-requests.js";
import { Names } from "./names.js";
import { STEPS, race } from "./race.js";
import { Retry, Route, destroyOnAbort, serverName } from "./route.js";
import { NodeSearch } from "./search.js";
import { completeSettings, parseEndpoints, requireEncryption, type Settings } from "./settings.js";
import * as timing from "./timing.js";

export type { Settings };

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
  header?: { leaseTime?: string; clusterId?: string; appliedIndex?: string; nodeId?: string };
  granted?: Hold & { holds?: Hold[] };
  waiting?: { holder?: Hold };
  notGranted?: { reason: string; holder?: Hold; name?: string; capacity?: number; cycle?: { name: string }[] };
  ended?: { how: string };
  holderTraceparent?: string;
  notHeld?: object;
  goneHolds?: number[];
  revoking?: { hold?: number; notice?: WireNotice }[];
  current?: Hold;
  lock?: { holders?: Hold[]; waiterCount?: number };
  reason?: string;
  detail?: string;
  mayHaveHappened?: boolean;
  /** The answer in a refusal of the lock model. */
  answer?: Body;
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
  /** Other callers wait for the request, so its first attempts are shorter. */
  isUrgent?: boolean;
  signal?: AbortSignal;
}

/** @internal How a client reaches its cluster: over HTTP, or in memory. */
export interface Transport {
  readonly settings: { timeoutMs: number };
  /** How long a call can wait behind others that are being answered, if that is longer than the timeout. */
  readonly maxQueueMs: number;
  /** All requests need a permit of this limit, except renewals and those of a call that is in a queue. */
  readonly calls: CallLimit;
  readonly failures: Failures;
  readonly late: LateRequests;
  readonly clusterId: string;
  /** The shortest time in which a node has responded. */
  readonly roundTripMs?: number;
  readonly route: Pick<Route, "close">;
  newRoute(): Transport["route"];
  call(path: string, body: object | null, limits?: Limits): Promise<Answer>;
  renew(route: Transport["route"], body: object, ttlMs: number): Promise<Answer>;
  recentLeaseTime(): string | undefined;
  leaseTime(timeoutMs: number, signal: AbortSignal): Promise<string>;
  awaitEvent(name: string, afterIndex: string, signal: AbortSignal): Promise<void>;
}

const MAX_UPTIME_AGE_MS = 100;
let measured: Answer["sent"] | undefined;

/** @internal Linux reads a file for the uptime, so a recent value is advanced instead while the other clocks agree. */
export function readClocks(): Answer["sent"] {
  const [monotonic, wall] = [performance.now(), Date.now()];
  if (!measured || Math.max(monotonic - measured.monotonic, Math.abs(wall - measured.wall)) > MAX_UPTIME_AGE_MS) {
    measured = { monotonic, wall, uptime: uptime() * 1000 };
  }
  return { monotonic, wall, uptime: measured.uptime + monotonic - measured.monotonic };
}

/** @internal Sends a request as soon as the limit of open calls allows it. */
export function callWithPermit(nodes: Transport, path: string, body: object | null, waiting: Partial<Waiting>) {
  const { timeoutMs = nodes.settings.timeoutMs, isUrgent, signal } = waiting;
  return nodes.calls.run({ ...waiting, timeoutMs, maxWaitMs: nodes.maxQueueMs }, (leftMs) =>
    nodes.call(path, body, { timeoutMs: leftMs, attemptMs: timing.attemptTime(timeoutMs), isUrgent, signal }),
  );
}

/** @internal At the same time in one client; each has a connection. */
export const MAX_CALLS = 64;
const MAX_EVENT_WAIT_MS = 5000;
const TEMPORARY = ["FEATURE_LEVEL_TOO_LOW", "OVERLOADED", "REQUEST_TOO_SLOW", "OTHER_CLUSTER"];
const ERRORS: Record<number, typeof HoldfastError> = { 400: InvalidArgument, 401: Denied, 403: Denied };

const isFaultOfAddress = (status: number, { reason }: Body) =>
  [401, 403, 404].includes(status) && reason !== "ACCESS_DENIED";

const noNodeAnswers = ({ failures }: Route, lastProblem: string, mayHaveHappened: boolean) =>
  new Unavailable(`no node answers (${String(failures) || lastProblem || "timed out"})`, "UNAVAILABLE", mayHaveHappened);

/** @internal */
export class Nodes implements Transport {
  readonly addresses: AddressList;
  readonly settings: Required<Settings>;
  readonly tls: TlsFiles;
  /** For all requests but renewals. */
  readonly route: Route;
  readonly maxQueueMs: number;
  readonly failures: Failures;
  readonly calls: CallLimit;
  readonly late = new LateRequests();
  roundTripMs?: number;
  readonly #search: NodeSearch;
  readonly #token: AccessToken;
  readonly #userAgent = `Node.js process ${hostname()} ${process.pid}`.replace(/[^ -~]/g, "?");
  readonly #names: Names;

  constructor(endpoints: readonly string[], given: Settings) {
    this.settings = completeSettings(given);
    this.maxQueueMs = given.timeoutMs === undefined ? Infinity : 0;
    const files = [this.settings.tlsCa, this.settings.tlsCertificate, this.settings.tlsKey];
    this.tls = new TlsFiles(files);
    const urls = parseEndpoints(endpoints, files.some(Boolean));
    this.#names = new Names(urls.map((it) => it.hostname));
    this.#token = new AccessToken(this.settings.accessToken, this.settings.accessTokenFile);
    if (this.#token.get() && !this.settings.allowUnencryptedToken) requireEncryption(urls);
    // With an access token and without TLS, the client does not use announced addresses. It could not verify that the
    // server at such an address is a member, and another server must not receive the token.
    this.addresses = new AddressList(urls, this.#names, (it) => it.protocol === "https:" || !this.#token.get());
    this.route = new Route(this.tls, this.#names, () => this.headers(), () => this.#warnOfOutage());
    this.failures = this.route.failures;
    this.calls = new CallLimit(MAX_CALLS, this.failures);
    this.#search = new NodeSearch(this.addresses, this.settings.clusterIdentity, this.route, async (route, it, ms, signal) => {
      const { status, body } = await this.#exchange(route, it, "node", null, ms, signal);
      if (status !== 200) throw this.#failure(it, status, body);
      return body as object;
    });
  }

  get clusterId(): string {
    return this.#search.cluster.id;
  }

  newRoute(): Route {
    return new Route(this.tls, this.#names, () => this.headers());
  }

  /** Returns what another thread needs to reach a node. */
  targetOf({ url, slot }: Address) {
    const api = `${url.origin}${url.pathname.replace(/\/+$/, "")}/v1/`;
    return { url: api, addresses: this.#names.addressesOf(url.hostname, slot), ...serverName(url.hostname) };
  }

  /** Repeats a request until a node answers. After each failure, a search chooses the address. */
  async call(path: string, body: object | null, limits: Limits = {}): Promise<Answer> {
    const { timeoutMs = this.settings.timeoutMs, attemptMs = timing.attemptTime(timeoutMs), signal } = limits;
    const [{ route }, search, start] = [this, this.#search, performance.now()];
    let [end, problem, mayHaveHappened] = [start + timeoutMs, "", false];
    const urgentMs = timing.allowForDistance(timing.FIRST_URGENT_ATTEMPT_MS, this.roundTripMs);
    let limitMs = limits.isUrgent ? Math.min(attemptMs, urgentMs) : attemptMs;
    for (let pauseMs = timing.FIRST_RETRY_PAUSE_MS; ; pauseMs = Math.min(2 * pauseMs, timing.MAX_RETRY_PAUSE_MS)) {
      signal?.throwIfAborted();
      if ((!search.hasMet || search.running) && !(await this.#awaitAddress(end, signal))) break;
      const [address, sent] = [this.addresses.first, readClocks()];
      try {
        const { status, body: whole } = await this.#exchange(route, address, path, body, limitMs, signal);
        return this.#noteAnswer(route, address, this.#accept(address, sent, status, whole));
      } catch (error) {
        const due = sent.monotonic + ((body as { blockMs?: number } | null)?.blockMs ?? 0);
        // The caller has given up on a silent node, so search for another one. Otherwise calls that end before an
        // attempt times out would use the silent node forever.
        if (signal?.aborted && this.failures.noteSilence(address.url.origin, due)) void search.start();
        signal?.throwIfAborted();
        if (!(error instanceof Retry || error instanceof HoldfastError)) throw error;
        mayHaveHappened ||= body !== null && error.mayHaveHappened;
        if (error instanceof HoldfastError) throw Object.assign(error, { mayHaveHappened });
        if (!problem) end += Math.min(limits.longPollMs ?? 0, performance.now() - start);
        problem = `${address.url.origin}: ${error.message}`;
        route.noteFailure(address, error.message);
        this.addresses.moveToBack(address);
        void search.start();
      }
      limitMs = Math.min(attemptMs, 2 * limitMs);
      const delayMs = timing.withJitter(pauseMs);
      if (performance.now() + delayMs >= end) break;
      await sleep(delayMs);
    }
    throw noNodeAnswers(route, problem, mayHaveHappened);
  }

  /** Waits for a search, which it starts if none runs. Tells whether a request can be sent. */
  async #awaitAddress(end: number, signal?: AbortSignal): Promise<boolean> {
    const since = performance.now();
    try {
      do {
        const hasFound = await within(this.#search.start(), end - performance.now(), signal);
        if (hasFound === undefined) break;
        if (hasFound || this.#search.hasMet) return true;
      } while (!this.route.isClosed);
    } catch (error) {
      if (!signal?.aborted) throw error;
    }
    const { first } = this.addresses;
    const ofName = this.#names.problemOf(first.url.hostname);
    if (ofName) this.route.noteFailure(first, ofName);
    else this.failures.noteSilence(first.url.origin, since);
    signal?.throwIfAborted();
    return false;
  }

  /** Sends a renewal in a race. */
  async renew(route: Route, data: object, ttlMs: number): Promise<Answer> {
    const delayMs = this.#search.delay(ttlMs);
    const won = await race(this.addresses, route, delayMs, async (address, signal) => {
      const sent = readClocks();
      const { status, body } = await this.#exchange(route, address, "leases/renew", data, STEPS * delayMs, signal);
      // Treat these refusals as a failure of this address, so that the race continues. They do not concern a particular
      // lock, and can come from a server that is not part of the cluster.
      if (status === 401 || isFaultOfAddress(status, body)) throw new Retry(body.detail ?? `HTTP status ${status}`);
      if (body.reason === "OTHER_CLUSTER") void this.#search.start();
      return this.#accept(address, sent, status, body);
    });
    if (!won) throw noNodeAnswers(route, "", true);
    this.#search.noteResponse(performance.now() - won[1].sent.monotonic);
    return this.#noteAnswer(route, ...won);
  }

  async #exchange(route: Route, address: Address, path: string, data: object | null, ms: number, signal?: AbortSignal) {
    const { status, body, roundTripMs } = await route.exchange(address, path, data, ms, signal);
    this.roundTripMs = Math.min(this.roundTripMs ?? Infinity, roundTripMs);
    return { status, body: body as Body };
  }

  #accept(address: Address, sent: Answer["sent"], status: number, whole: Body): Answer {
    const body = status === 200 ? whole : status === 409 && whole.answer;
    if (!body) throw this.#failure(address, status, whole);
    // The success of another service must not count as a renewal.
    if (!body.header) throw new Retry("the answer is not from Holdfast", true);
    const { cluster } = this.#search;
    if (body.header.clusterId !== cluster.id) {
      const reported = KnownCluster.of(body.header);
      const objection = cluster.objection(reported);
      if (objection) throw new Retry(objection, true);
      this.#search.changeCluster(cluster.after(reported)); // a new cluster had no id at the first contact
    }
    return { body, sent, clusterId: this.clusterId };
  }

  #noteAnswer(route: Route, address: Address, answer: Answer): Answer {
    route.failures.noteAnswer();
    // The client can have changed to a higher epoch while a race ended.
    if (answer.clusterId === this.clusterId) this.#search.noteLeaseTime(answer.body.header?.leaseTime, answer.sent.monotonic);
    this.#search.refresh(route, address, answer.body.header?.nodeId);
    return answer;
  }

  #failure(address: Address, status: number, problem: Body): Error {
    const { reason = "", detail = `HTTP status ${status}`, mayHaveHappened = false } = problem;
    if (status >= 500 || TEMPORARY.includes(reason)) return new Retry(detail, mayHaveHappened);
    if (isFaultOfAddress(status, problem)) this.addresses.moveToBack(address);
    if (reason === "TOO_LATE") this.#search.forgetLeaseTime();
    return new (ERRORS[status] ?? HoldfastError)(detail, reason, mayHaveHappened);
  }

  #warnOfOutage(): void {
    const endpoints = new Set(this.addresses.inOrder().map((it) => it.url.origin));
    if (this.failures.takesWarning(endpoints.size)) warn(`No node answers (${this.failures})`);
  }

  recentLeaseTime(): string | undefined {
    return this.#search.recentLeaseTime();
  }

  /** Returns a recent lease time. If none is known, all callers share one search. */
  async leaseTime(timeoutMs: number, signal: AbortSignal): Promise<string> {
    const end = performance.now() + Math.max(timeoutMs, timing.MIN_ATTEMPT_MS);
    if (!this.recentLeaseTime() && !(await this.#awaitAddress(end, signal))) throw noNodeAnswers(this.route, "", false);
    const limits = { timeoutMs: end - performance.now(), attemptMs: timing.attemptTime(this.settings.timeoutMs), signal };
    // With the time of a node that has not caught up, the leader would refuse the request as too old.
    return this.recentLeaseTime() ?? (await this.call("members", null, limits)).body.header?.leaseTime ?? "0";
  }

  /** Returns when a lock has changed, and otherwise after a few seconds. */
  async awaitEvent(name: string, afterIndex: string, signal: AbortSignal): Promise<void> {
    const query = new URLSearchParams({ name, fromIndex: String(BigInt(afterIndex) + 1n) });
    const request = this.route.request(this.addresses.first, `events?${query}`);
    destroyOnAbort(request, signal);
    const timer = setTimeout(() => request.destroy(), MAX_EVENT_WAIT_MS);
    const hasChanged = await new Promise<boolean>((resolve) => {
      request.on("response", (events) => events.on("data", (text) => text.includes('"kind"') && resolve(true)));
      request.on("error", () => resolve(false)).on("close", () => resolve(false));
    });
    clearTimeout(timer);
    request.destroy();
    if (!hasChanged && !signal.aborted) await sleep(timing.withJitter(500)); // without a stream, the caller polls
  }

  headers(): Record<string, string> {
    const token = this.#token.get();
    const headers: Record<string, string> = { "Content-Type": "application/json", "User-Agent": this.#userAgent };
    if (token) headers.Authorization = `Bearer ${token}`;
    if (this.clusterId) headers["Holdfast-Cluster-Id"] = this.clusterId;
    return headers;
  }
}

/** Waits for work that continues without its caller. Returns nothing if the time is over or the signal has fired. */
function within<T>(work: Promise<T>, ms: number, signal?: AbortSignal): Promise<T | undefined> {
  const { promise, resolve, reject } = Promise.withResolvers<T | undefined>();
  const leave = () => resolve(undefined);
  const timer = setTimeout(leave, Math.max(0, ms));
  if (signal?.aborted) leave();
  signal?.addEventListener("abort", leave);
  work.then(resolve, reject);
  return promise.finally(() => (clearTimeout(timer), signal?.removeEventListener("abort", leave)));
}
