// Sends requests to the nodes of one cluster, and repeats them at the next node if one fails.
import http from "node:http";
import https from "node:https";
import { hostname, uptime } from "node:os";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { CallLimit, type Waiting } from "./call-limit.js";
import { AccessToken, TlsFiles } from "./credentials.js";
import { Denied, HoldfastError, InvalidArgument, Unavailable, checkKeys, millis, warn } from "./errors.js";
import { Failures } from "./failures.js";
import { LateRequests } from "./late-requests.js";
import { Members, type Addresses } from "./members.js";
import { Names } from "./names.js";
import { MAX_OPEN_WAITS } from "./open-waits.js";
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
  /**
   * The paths of PEM files, which are read for each new connection. `tlsCa` can be `system`, for the authorities that
   * Node.js trusts.
   */
  tlsCa?: string;
  tlsCertificate?: string;
  tlsKey?: string;
  /** Sends the access token to other hosts also without TLS, so that others in the network can read it. */
  allowUnencryptedToken?: boolean;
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
  header?: { leaseTime?: string; clusterId?: string; appliedIndex?: string; nodeId?: string };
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
  /** The answer in a refusal of the lock model. Nodes of 0.7.0 send it alone, with status 200. */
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
  call(path: string, body: object | null, limits?: Limits, route?: Transport["route"]): Promise<Answer>;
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
const LAST_OPINION_MS = 500; // for the id of a node, after most addresses have agreed
const ELECTION_MS = 15_000; // for which NO_LEADER shows that a node of the own cluster runs
const MAX_PROOF_MS = 1000;
const LEASE_TIME_MAX_AGE_MS = 10_000;
const MAX_EVENT_WAIT_MS = 5000;
const TICKS_PER_TIMEOUT = 8;
const HTTP_PORT_OFFSET = 30;
const TEMPORARY = ["", "FEATURE_LEVEL_TOO_LOW", "OVERLOADED", "REQUEST_TOO_SLOW"]; // an error of a proxy has no reason
const NO_CLUSTER = "-"; // for an address whose last request has failed
const LOOPBACK = /^(localhost|127(\.\d+){3}|\[::1\])$/; // a URL has only valid IP addresses
const NOT_SENT = ["ECONNREFUSED", "ENOTFOUND", "EAI_AGAIN"];
const ERRORS: Record<number, typeof HoldfastError> = { 400: InvalidArgument, 401: Denied, 403: Denied };

const variable = (name: string) => process.env[`HOLDFAST_${name}`]?.trim() ?? "";

function parseEndpoints(given: readonly string[], hasTls: boolean): URL[] {
  const ofHttp = given.join(",") || variable("HTTP_ENDPOINTS");
  if (!ofHttp && process.env.HOLDFAST_ENDPOINTS !== undefined && !variable("ENDPOINTS")) {
    // A script has probably failed to set it. The cluster on this machine would be the wrong one.
    throw new InvalidArgument("HOLDFAST_ENDPOINTS is empty: name nodes as HOST:PORT,HOST:PORT, or leave it out");
  }
  const text = ofHttp || variable("ENDPOINTS") || "127.0.0.1:7401,127.0.0.1:7402,127.0.0.1:7403";
  // Before any endpoint is shown, because a comma in a password would divide it.
  if (/[@?]/.test(text)) {
    throw new InvalidArgument(
      "an endpoint has a user, a password or a query, and is not shown; each must be like http://lock-1:7431." +
        " The access token is a separate setting",
    );
  }
  return (text.match(/[^,\s]+/g) ?? [text]).map((word) => {
    const whole = word.includes("://") ? word : (hasTls ? "https://" : "http://") + word;
    const url = URL.canParse(whole) ? new URL(whole) : undefined;
    if (!url || !/^https?:$/.test(url.protocol)) {
      throw new InvalidArgument(`endpoint is "${word}"; it must be like http://lock-1:7431`);
    }
    if (hasTls && url.protocol === "http:") {
      throw new InvalidArgument(`endpoint is "${word}", but a TLS file is set; it must begin with https://`);
    }
    // The command line names the client ports. By convention, the HTTP ports have a fixed distance from them.
    if (!ofHttp) url.port = String(Number(url.port || 7401) + HTTP_PORT_OFFSET);
    return url;
  });
}

function allowsUnencryptedToken(given: boolean | undefined): boolean {
  const text = String(given ?? variable("ALLOW_UNENCRYPTED_TOKEN"));
  if (/^(true|false|)$/i.test(text)) return text.toLowerCase() === "true";
  const name = given === undefined ? "HOLDFAST_ALLOW_UNENCRYPTED_TOKEN" : "allowUnencryptedToken";
  throw new InvalidArgument(`${name} is "${text}"; it must be true or false`);
}

const isExposed = (url: URL) => url.protocol === "http:" && !LOOPBACK.test(url.hostname);

/** Refuses endpoints at which an access token would leave this host in clear text. */
function requireEncryption(urls: URL[]): void {
  const exposed = urls.filter(isExposed).map((it) => it.host);
  if (exposed.length === 0) return;
  throw new InvalidArgument(
    `the access token would reach another host without encryption, at ${exposed.join(", ")}.` +
      " Set tlsCa (HOLDFAST_TLS_CA), or accept that with allowUnencryptedToken (HOLDFAST_ALLOW_UNENCRYPTED_TOKEN=true)",
  );
}

/** One node has failed, and another one can succeed. */
class Retry extends Error {
  constructor(
    problem: string,
    readonly mayHaveHappened: boolean,
    readonly isOtherCluster = false,
  ) {
    super(problem);
  }
}

/** @internal The preferred node and the open connections for one kind of requests. */
export class Route {
  readonly agents: Record<string, http.Agent>;
  readonly closing = new AbortController();

  constructor(
    tls: TlsFiles,
    names: Names,
    public node: number,
  ) {
    const pool = { keepAlive: true, maxFreeSockets: MAX_OPEN_WAITS, lookup: names.lookup };
    this.agents = { "http:": new http.Agent(pool), "https:": new TlsAgent(pool, tls) };
  }

  hasIdleConnection(url: URL): boolean {
    const agent = this.agents[url.protocol]!;
    const name = agent.getName({ host: url.hostname.replace(/^\[|]$/g, ""), port: url.port || 80 });
    return agent.freeSockets[name]?.some((it) => !it.destroyed) ?? false;
  }

  closeIdleConnections(): void {
    const pools = Object.values(this.agents).flatMap((agent) => Object.values(agent.freeSockets));
    pools.flat().forEach((socket) => socket?.destroy());
  }

  close(): void {
    this.closing.abort();
    Object.values(this.agents).forEach((agent) => agent.destroy());
  }
}

/** @internal */
export class Nodes implements Transport {
  readonly members: Members;
  readonly urls: URL[];
  readonly settings: Required<Settings>;
  readonly tls: TlsFiles;
  /** For all requests but renewals. */
  readonly route: Route;
  readonly maxQueueMs: number;
  readonly failures = new Failures();
  readonly calls = new CallLimit(MAX_CALLS, this.failures);
  readonly late = new LateRequests();
  clusterId = "";
  roundTripMs?: number;
  /** One caller at a time asks for the lease time, and the others use its result. */
  readonly #discovery = new CallLimit(1, this.failures);
  readonly #token: AccessToken;
  readonly #userAgent = `Node.js process ${hostname()} ${process.pid}`.replace(/[^ -~]/g, "?");
  readonly #names: Names;
  /** Whether requests without TLS must stay on this host. */
  readonly #needsTls: boolean;
  /** What each address has last shown since the own cluster has answered. */
  readonly #clusterOf = new Map<number, string>();
  /** When each address has last answered that the own cluster has no leader. */
  readonly #withoutLeader = new Map<number, number>();
  #comparison?: Promise<void>;
  #leaseTime?: { value: string; seenAt: number };

  constructor(endpoints: readonly string[], given: Settings) {
    this.settings = {
      timeoutMs: millis("timeoutMs", given.timeoutMs ?? timing.DEFAULT_TIMEOUT_MS, 100, 86_400_000),
      accessToken: given.accessToken ?? variable("ACCESS_TOKEN"),
      accessTokenFile: given.accessTokenFile ?? (given.accessToken ? "" : variable("ACCESS_TOKEN_FILE")),
      tlsCa: given.tlsCa ?? variable("TLS_CA"),
      tlsCertificate: given.tlsCertificate ?? variable("TLS_CERTIFICATE"),
      tlsKey: given.tlsKey ?? variable("TLS_KEY"),
      allowUnencryptedToken: allowsUnencryptedToken(given.allowUnencryptedToken),
    };
    checkKeys("setting", given, Object.keys(this.settings));
    this.maxQueueMs = given.timeoutMs === undefined ? Infinity : 0;
    const files = [this.settings.tlsCa, this.settings.tlsCertificate, this.settings.tlsKey];
    this.tls = new TlsFiles(files);
    this.urls = parseEndpoints(endpoints, files.some(Boolean));
    this.members = new Members(this.urls);
    this.#names = new Names(this.urls.map((it) => it.hostname));
    this.route = new Route(this.tls, this.#names, 0);
    this.#token = new AccessToken(this.settings.accessToken, this.settings.accessTokenFile);
    this.#needsTls = Boolean(this.#token.get()) && !this.settings.allowUnencryptedToken;
    if (this.#needsTls) requireEncryption(this.urls);
  }

  newRoute(): Route {
    return new Route(this.tls, this.#names, this.route.node);
  }

  /** Returns what another thread needs to reach a node. With `proof`, the server must first show that cluster id. */
  targetOf(node: number) {
    const { hostname: host } = this.urls[node]!;
    const proof = this.#isUnproved(node) ? this.clusterId : undefined;
    return { url: this.apiOf(node), addresses: this.#names.addressesOf(host), proof, ...serverName(host) };
  }

  /** Repeats a request at one node after the other, until one answers. */
  async call(path: string, body: object | null, limits: Limits = {}, route = this.route): Promise<Answer> {
    const { timeoutMs = this.settings.timeoutMs, attemptMs = timing.attemptTime(timeoutMs), signal } = limits;
    const start = performance.now();
    let end = start + timeoutMs;
    const problems = new Map<string, string>();
    let mayHaveHappened = false;
    const urgentMs = timing.allowForDistance(timing.FIRST_URGENT_ATTEMPT_MS, this.roundTripMs);
    let limitMs = limits.isUrgent ? Math.min(attemptMs, urgentMs) : attemptMs;
    for (let pauseMs = timing.FIRST_RETRY_PAUSE_MS; ; pauseMs = Math.min(2 * pauseMs, timing.MAX_RETRY_PAUSE_MS)) {
      signal?.throwIfAborted();
      const node = route.node;
      try {
        return await this.#attempt(route, node, path, body, limitMs, signal);
      } catch (error) {
        signal?.throwIfAborted();
        if (!(error instanceof Retry || error instanceof HoldfastError)) throw error;
        mayHaveHappened ||= body !== null && error.mayHaveHappened;
        if (error instanceof HoldfastError) throw Object.assign(error, { mayHaveHappened });
        if (problems.size === 0) end += Math.min(limits.longPollMs ?? 0, performance.now() - start);
        problems.set(this.urls[node]!.origin, error.message);
        this.#noteFailure(route, node, error);
      }
      limitMs = Math.min(attemptMs, 2 * limitMs);
      const delayMs = timing.withJitter(pauseMs);
      if (performance.now() + delayMs >= end) {
        const details = [...problems].map((it) => it.join(": ")).join("; ");
        throw new Unavailable(`no node answers (${details})`, "UNAVAILABLE", mayHaveHappened);
      }
      await sleep(delayMs);
    }
  }

  #noteFailure(route: Route, node: number, failure: Retry): void {
    if (route.node === node) {
      route.node = this.members.afterFailure(node);
      if (this.#names.takesNextAddress(this.urls[node]!.hostname)) route.closeIdleConnections();
    }
    if (!failure.isOtherCluster) this.#acceptsCluster(node, NO_CLUSTER);
    if (route !== this.route) return;
    this.failures.noteFailure(this.urls[node]!.origin, failure.message);
    const addresses = new Set(this.members.current.map((it) => this.urls[it]!.origin)).size;
    if (this.failures.takesWarning(addresses)) warn(`No node answers (${this.failures})`);
  }

  /** Counts the time for which an attempt has waited in vain, so that short calls leave a silent node too. */
  #noteCallerLeft(route: Route, node: number, due: number): void {
    const limitMs = timing.allowForDistance(timing.MAX_SILENCE_MS, this.roundTripMs);
    if (route === this.route && this.failures.noteSilence(this.urls[node]!.origin, due) >= limitMs) {
      this.#noteFailure(route, node, new Retry("timed out", true));
    }
  }

  async #attempt(route: Route, node: number, path: string, data: object | null, ms: number, signal?: AbortSignal) {
    if (this.#isUnproved(node) && !route.hasIdleConnection(this.urls[node]!)) {
      await untilAborted(this.#prove(node, ms), signal);
    }
    const sent = readClocks();
    const exchange = this.#exchange(route, node, path, data, ms, signal);
    const { status, body: whole } = await exchange.catch((error: unknown) => {
      const blockMs = (data as { blockMs?: number } | null)?.blockMs ?? 0;
      if (signal?.aborted) this.#noteCallerLeft(route, node, sent.monotonic + blockMs);
      throw error;
    });
    const body = status === 200 ? whole : status === 409 && whole.answer;
    if (!body) throw this.#failure(route, node, status, whole);
    // The success of another service must not count as a renewal.
    if (!body.header && !body.nodeId && !body.term) throw new Retry("the answer is not from Holdfast", true);
    const clusterId = (body.header ?? body).clusterId || this.clusterId;
    if (clusterId && !this.clusterId) {
      this.#comparison ??= this.#compareClusters(node, clusterId).finally(() => (this.#comparison = undefined));
      await untilAborted(this.#comparison, signal);
    }
    if (!this.#acceptsCluster(node, clusterId)) {
      throw new Retry(`it belongs to the cluster ${clusterId}, not to ${this.clusterId}`, false, true);
    }
    if (body.header) this.#leaseTime = { value: body.header.leaseTime ?? "0", seenAt: sent.monotonic };
    if (body.serving !== false) {
      if (route === this.route) this.failures.noteAnswer();
      this.#followCluster(route, node, path, body);
    }
    return { body, sent, clusterId };
  }

  /** Without TLS, nothing else tells before a new connection whether another server has taken a learned address. */
  #isUnproved(node: number): boolean {
    return node >= this.members.given.length && this.urls[node]!.protocol === "http:" && Boolean(this.#token.get());
  }

  async #prove(node: number, ms: number): Promise<void> {
    const shown = (await this.#livePage(this.urls[node]!, ms))?.clusterId;
    if (!shown) throw new Retry("no server there has shown the id of the cluster", false);
    if (shown === this.clusterId) return;
    const problem = `it belongs to the cluster ${shown}, not to ${this.clusterId}`;
    this.#acceptsCluster(node, shown);
    throw new Retry(problem, false, true);
  }

  /** Moves a route to the leader, and learns the members in the background. */
  #followCluster(route: Route, node: number, path: string, body: Body): void {
    if (path === "node") void this.#learn(this.members.namedIn(node, body));
    const leader = this.members.afterAnswer(node, body.header?.nodeId);
    if (route.node === node) route.node = leader;
    if (!this.members.takesRefresh()) return;
    void this.#exchange(route, node, "node", null, timing.MAX_ATTEMPT_MS).then(
      async ({ body: status }) => {
        const isOwn = status.serving && status.clusterId === this.clusterId;
        if (isOwn) await this.#learn(this.members.namedIn(node, status));
      },
      () => {}, // the next call finds out whether that node has failed
    );
  }

  async #learn(named: Addresses): Promise<void> {
    const unknown = [...named].filter(([id, url]) => url && !this.members.trusts(id, url));
    const isMember = (id: string, url: URL) => this.#isMember(id, url).catch(() => false);
    await Promise.all(unknown.map(async ([id, url]) => (await isMember(id, url!)) || named.set(id, undefined)));
    if (named.size > 0) this.members.use(named);
  }

  /** Tells whether an address leads to a member of the own cluster. It asks without the access token. */
  async #isMember(id: string | undefined, url: URL): Promise<boolean> {
    const page = await this.#livePage(url, timing.allowForDistance(MAX_PROOF_MS, this.roundTripMs));
    return page?.clusterId === this.clusterId && page.node === (id ?? page.node);
  }

  #livePage(url: URL, ms: number) {
    type Page = { node?: string; clusterId?: string } | null;
    return new Promise<Page>((resolve) => {
      if (this.#needsTls && isExposed(url)) return resolve(null);
      const limit = AbortSignal.timeout(Math.ceil(ms));
      const signal = AbortSignal.any([limit, this.route.closing.signal]);
      const options = { agent: false, signal, lookup: this.#names.lookup };
      const secure = () => ({ ...options, ...this.tls.current().pem, ...serverName(url.hostname) });
      (url.protocol === "http:" ? http.get(`${url.origin}/livez`, options) : https.get(`${url.origin}/livez`, secure()))
        .on("error", () => resolve(null))
        .on("response", (response) => void (json(response) as Promise<Page>).then(resolve, () => resolve(null)));
    });
  }

  #failure(route: Route, node: number, status: number, problem: Body): Error {
    const { reason = "", detail = `HTTP status ${status}`, mayHaveHappened = !reason } = problem;
    if (reason === "NO_LEADER") {
      this.#withoutLeader.set(node, performance.now());
      // A load balancer chooses a node for each connection. This one becomes idle after the present turn.
      if (!this.members.isMember(node)) setImmediate(() => route.closeIdleConnections());
    }
    if (reason === "OTHER_CLUSTER") {
      this.#withoutLeader.delete(node);
      this.#acceptsCluster(node, problem.metadata!.cluster_id!);
      return new Retry(detail, mayHaveHappened, true);
    }
    if (status >= 500 || TEMPORARY.includes(reason)) return new Retry(detail, mayHaveHappened);
    // The fault can be that of this address alone.
    if ([401, 403, 404].includes(status) && reason !== "ACCESS_DENIED") route.node = this.members.afterFailure(node);
    if (reason === "TOO_LATE") this.#leaseTime = undefined;
    return new (ERRORS[status] ?? HoldfastError)(detail, reason, mayHaveHappened);
  }

  /** Adopts the cluster of the first answer, unless another address leads to another one. */
  async #compareClusters(first: number, cluster: string): Promise<void> {
    let agreeing = 1;
    const all = [...this.urls.entries()].slice(0, this.members.given.length);
    // The addresses before the first have just failed.
    for (const [node, url] of [...all.slice(first + 1), ...all.slice(0, first)]) {
      const limitMs = 2 * agreeing > all.length ? LAST_OPINION_MS : timing.MAX_ATTEMPT_MS;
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
    if (cluster === this.clusterId) this.#clusterOf.clear();
    else if (this.clusterId) {
      const shown = this.#clusterOf.set(node, cluster);
      const others = new Set([...shown.values()].filter((it) => it !== NO_CLUSTER));
      const { current, given } = this.members;
      const areShown = [...given, ...current].every((it) => shown.has(it));
      const votes = (nodes: number[]) => nodes.filter((it) => others.has(shown.get(it)!)).length;
      const isMajority = votes(given) > 0 && [given, current].some((it) => 2 * votes(it) > it.length);
      // If most given addresses lead to one other cluster and the rest fail, the own one was restored or replaced.
      // Learned addresses count only beside a given one, because the program has not named them.
      if (others.size === 1 && areShown && isMajority && !this.#isElecting()) {
        [this.clusterId, this.#leaseTime] = [[...others][0]!, undefined];
        shown.clear();
        this.members.forget();
      }
    }
    return cluster === this.clusterId;
  }

  /** Most members that answer without a leader show that the own cluster exists. */
  #isElecting(): boolean {
    const { current } = this.members;
    const since = performance.now() - ELECTION_MS;
    return 2 * current.filter((it) => (this.#withoutLeader.get(it) ?? -Infinity) > since).length > current.length;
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
    const { body: status, sent } = await this.call("node", null, { ...limits, isUrgent: true });
    // With the time of a node that has not caught up, the leader would refuse the request as too old.
    const ofLeader = status.serving === false ? (await this.call("members", null, limits)).body.header : undefined;
    this.#leaseTime = { value: (ofLeader ?? status).leaseTime ?? "0", seenAt: sent.monotonic };
    return this.#leaseTime.value;
  }

  /** Returns when a lock has changed, and otherwise after a few seconds. */
  async awaitEvent(name: string, afterIndex: string, signal: AbortSignal): Promise<void> {
    const query = new URLSearchParams({ name, fromIndex: String(BigInt(afterIndex) + 1n) });
    const node = this.route.node;
    const needsProof = this.#isUnproved(node) && !this.route.hasIdleConnection(this.urls[node]!);
    if (needsProof && !(await this.#isMember(undefined, this.urls[node]!))) return sleep(timing.withJitter(500));
    const request = this.#request(this.route, node, `events?${query}`);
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

  apiOf(node: number): string {
    const url = this.urls[node]!;
    return `${url.origin}${url.pathname.replace(/\/+$/, "")}/v1/`;
  }

  /** Sends a GET, or a POST with a body. The caller must destroy the request if it leaves. */
  #request(route: Route, node: number, path: string, text?: string): http.ClientRequest {
    const url = this.urls[node]!;
    // Node.js checks and copies less if the headers are a list, and if it gets no URL.
    const headers = ["Host", url.host];
    for (const [name, value] of Object.entries(this.headers())) headers.push(name, value);
    if (text !== undefined) headers.push("Content-Length", String(Buffer.byteLength(text)));
    const options = {
      method: text === undefined ? "GET" : "POST",
      host: url.hostname.replace(/^\[|]$/g, ""),
      port: url.port,
      path: `${url.pathname.replace(/\/+$/, "")}/v1/${path}`,
      agent: route.agents[url.protocol],
      headers,
    };
    if (url.protocol === "http:") return http.request(options).end(text);
    // A request that has no connection yet emits no event when it is destroyed, so its agent must be told.
    const abandoned = new AbortController();
    const withSignal: TlsRequestOptions = { ...options, ...serverName(url.hostname), abandoned: abandoned.signal };
    const request = https.request(withSignal);
    const destroy = request.destroy.bind(request);
    request.destroy = (error) => (destroy(error), abandoned.abort(), request);
    return request.end(text);
  }

  #exchange(route: Route, node: number, path: string, data: object | null, ms: number, signal?: AbortSignal) {
    return new Promise<{ status: number; body: Body }>((resolve, reject) => {
      signal?.throwIfAborted();
      const request = this.#request(route, node, path, data ? JSON.stringify(data) : undefined);
      if (signal) destroyOnAbort(request, signal);
      // A blocked event loop counts as one tick however long it lasts, so the timeout measures the node.
      let ticks = TICKS_PER_TIMEOUT;
      let hasProgressed = () => false;
      const timer = setInterval(() => {
        if (hasProgressed()) ticks = TICKS_PER_TIMEOUT;
        else if (--ticks === 0) request.destroy(new Error("timed out"));
      }, ms / TICKS_PER_TIMEOUT);
      request.on("close", () => clearInterval(timer));
      request.on("error", (error) => reject(explain(error, request, this.#names.problemOf(this.urls[node]!.hostname))));
      let sentAt = performance.now();
      request.on("finish", () => (sentAt = performance.now())); // the time to connect does not count
      request.on("response", (response) => {
        if (response.statusCode === 200 || response.statusCode === 409) {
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
        const fail = () => {
          reject(new Retry(`the answer with HTTP status ${status} is incomplete or not from Holdfast`, true));
        };
        const parts: Buffer[] = [];
        response.on("data", (part: Buffer) => parts.push(part)).on("error", fail);
        response.on("end", () => {
          try {
            const body = (JSON.parse(Buffer.concat(parts).toString()) ?? {}) as Body;
            if (path === "node" && body.nodeId) this.members.noteId(node, body.nodeId);
            resolve({ status, body });
          } catch {
            fail();
          }
        });
      });
    });
  }
}

/** @internal TLS forbids the final dot of an absolute name. */
export function serverName(host: string): { servername?: string } {
  return host.endsWith(".") ? { servername: host.slice(0, -1) } : {};
}

/** Does what the option `signal` of a request does, which adds a dozen listeners to each request. */
function destroyOnAbort(request: http.ClientRequest, signal: AbortSignal): void {
  const destroy = () => request.destroy(new Error("aborted"));
  if (signal.aborted) destroy();
  signal.addEventListener("abort", destroy);
  request.on("close", () => signal.removeEventListener("abort", destroy));
}

/** Stops waiting for work that continues without its caller. */
function untilAborted(work: Promise<void>, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    const abort = () => reject(signal?.reason);
    if (signal?.aborted) abort();
    signal?.addEventListener("abort", abort);
    void work.then(resolve, reject).finally(() => signal?.removeEventListener("abort", abort));
  });
}

function explain({ code = "", message }: NodeJS.ErrnoException, request: http.ClientRequest, ofName?: string): Retry {
  if (ofName) return new Retry(ofName, false);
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
