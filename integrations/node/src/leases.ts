// The leases of a client: their deadlines, their renewal and their release.
import { uptime } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { LockLost, Unavailable, UsageError } from "./errors.js";
import type { Answer, Nodes, Route, WireNotice } from "./nodes.js";
import { release, warn, type Request } from "./request.js";
import * as timing from "./timing.js";

const MAX_RENEWALS = 500; // in one request, so that long names fit
const CLOCK_SLACK_MS = 1000; // some systems count their uptime in seconds

/** Announces that an operator revokes a lock. */
export interface Notice {
  reason: string;
  by: string;
}

/** @internal A granted request with its deadline. */
export class Lease {
  readonly token: string;
  readonly ended = new AbortController();
  readonly revoked = new AbortController();
  notice?: Notice;
  /** Why the lock was lost. A release is not a loss. */
  loss?: LockLost;
  progressedAt = performance.now();
  refusedAt?: number;
  readonly #clusterId: string;
  #sent: Answer["sent"];
  #usableMs = 0;
  #isInBlock = false;
  #released?: Promise<void>;
  #timer?: NodeJS.Timeout;

  constructor(
    private readonly leases: Leases,
    readonly request: Request,
    { body, sent, clusterId }: Answer,
    private readonly progressWithinMs: number,
  ) {
    const granted = body.granted!;
    [this.token, this.#clusterId, this.#sent] = [granted.token, clusterId, sent];
    this.extend(
      sent,
      (granted.holds ?? [granted]).flatMap((it) => it.notice ?? []),
    );
  }

  extend(sent: Answer["sent"], notices: WireNotice[]): void {
    const ms = Math.min(this.request.ttlMs, ...notices.map((it) => Number(it.remainingMs ?? 0)));
    this.#usableMs = timing.usableTime(ms);
    [this.#sent, this.refusedAt] = [sent, undefined];
    this.#watch();
    if (notices[0] && !this.notice) {
      this.notice = { reason: notices[0].reason ?? "", by: notices[0].by ?? "" };
      this.revoked.abort(this.#error(`it is being revoked (${this.notice.reason})`));
    }
  }

  #watch(): void {
    clearTimeout(this.#timer);
    const ms = Math.max(1, Math.min(1000, Math.ceil(this.remainingMs)));
    this.#timer = setTimeout(() => this.isLive() && this.#watch(), ms).unref();
  }

  /** The part of the TTL that has passed since the last renewal. */
  get age(): number {
    return (performance.now() - this.#sent.monotonic) / this.request.ttlMs;
  }

  get isActive(): boolean {
    return performance.now() - this.progressedAt <= this.progressWithinMs;
  }

  get remainingMs(): number {
    const { monotonic, wall, uptime: up } = this.#sent;
    const passed = performance.now() - monotonic;
    // A jump of the wall clock is a suspension of the machine only if the uptime has jumped too.
    const hasJumped = Date.now() - wall > passed + CLOCK_SLACK_MS;
    return this.#usableMs - (hasJumped ? Math.max(passed, uptime() * 1000 - up) : passed);
  }

  isLive(): boolean {
    if (this.#clusterId && this.#clusterId !== this.leases.nodes.clusterId) this.lose("its cluster was replaced");
    if (this.remainingMs <= 0) {
      const cause = this.isActive ? "its lease was not renewed in time" : "its holder reported no progress";
      this.lose(this.notice ? `it was revoked (${this.notice.reason})` : cause);
    }
    return !this.ended.signal.aborted;
  }

  /** Reports a loss. The program does not have to call `release` afterwards. */
  lose(cause: string): void {
    this.leases.open.delete(this);
    this.end(cause);
  }

  /** Stops the renewal and tells the program, unless this has happened before. */
  end(cause: string, isLoss = true): void {
    if (this.ended.signal.aborted) return;
    clearTimeout(this.#timer);
    const error = this.#error(cause);
    if (isLoss) this.loss = error;
    this.ended.abort(error);
  }

  /** Gives the lock to a block, which must be the only one. */
  enter(): void {
    if (this.#isInBlock || this.#released) {
      const form = "write `await using held = await locks.lock(name)` or `locks.withLock(name, work)` for each block";
      throw new UsageError(`${this.request.title} was acquired once, and another block has used that; ${form}`);
    }
    if (!this.isLive()) throw this.ended.signal.reason;
    this.#isInBlock = true;
  }

  release(): Promise<void> {
    return this.#released ? this.#released.catch(() => {}) : (this.#released = this.#release());
  }

  async #release(): Promise<void> {
    const wasHeld = this.isLive();
    this.#isInBlock = false;
    this.end("it was released", false);
    this.leases.open.delete(this);
    const wasKnown = await release(this.leases.nodes, this.request, this.token);
    if (!wasHeld) throw this.ended.signal.reason;
    if (!wasKnown) throw this.#error("another client has ended it");
  }

  #error(cause: string): LockLost {
    return new LockLost(`${this.request.title} is no longer held: ${cause}`, "LOST");
  }
}

/** @internal */
export class Leases {
  readonly open = new Set<Lease>();
  readonly #groups = new Map<number, RenewalGroup>();

  constructor(readonly nodes: Nodes) {}

  add(lease: Lease): void {
    const shortestTtlMs = 4 ** Math.floor(Math.log2(lease.request.ttlMs) / 2);
    const group = this.#groups.get(shortestTtlMs) ?? new RenewalGroup(this.nodes, shortestTtlMs);
    this.#groups.set(shortestTtlMs, group);
    this.open.add(lease);
    group.add(lease);
  }
}

/** Renews leases with similar TTLs, on its own connection. */
class RenewalGroup {
  readonly #members = new Set<Lease>();
  readonly #tickMs: number;
  #route?: Route;
  #isFailing = false;

  constructor(
    private readonly nodes: Nodes,
    shortestTtlMs: number,
  ) {
    this.#tickMs = Math.min(shortestTtlMs / 20, 200);
  }

  add(lease: Lease): void {
    this.#members.add(lease);
    lease.ended.signal.addEventListener("abort", () => this.#members.delete(lease));
    if (!this.#route) void this.#run((this.#route = this.nodes.newRoute()));
  }

  async #run(route: Route): Promise<void> {
    while (this.#members.size > 0) {
      const due = this.#due();
      if (due.length > 0) await this.#send(route, due);
      if (due.length === 0 || this.#isFailing) await sleep(this.#tickMs, undefined, { ref: false });
    }
    this.#route = undefined;
    route.close();
  }

  /** Leases that are nearly due share the request. One that was refused is sent alone, when no other one is due. */
  #due(): Lease[] {
    const due = [...this.#members].filter((it) => it.age >= 1 / 4 && it.isLive() && it.isActive);
    const accepted = due.filter((it) => it.refusedAt === undefined).sort((a, b) => b.age - a.age);
    if (accepted.some((it) => it.age >= 1 / 3)) {
      return accepted.slice(0, MAX_RENEWALS / accepted.reduce((n, it) => Math.max(n, it.request.names.length), 1));
    }
    return due.filter((it) => performance.now() - (it.refusedAt ?? Infinity) > it.request.ttlMs / 10).slice(0, 1);
  }

  async #send(route: Route, due: Lease[]): Promise<void> {
    const named = due.flatMap((lease) => lease.request.names.map((name) => ({ lease, name })));
    const holds = named.map(({ lease: { request, token }, name }) => {
      return { ownerId: request.owner, name, token, ttlMs: request.ttlMs };
    });
    const ms = timing.renewalTime(Math.min(...due.map((it) => it.request.ttlMs)));
    try {
      const { body, sent } = await this.nodes.call("leases/renew", { holds }, { timeoutMs: ms, attemptMs: ms }, route);
      this.#isFailing = false;
      body.goneHolds?.forEach((position) => named[position]?.lease.lose("the cluster has ended it"));
      for (const lease of due) {
        const revoking = body.revoking?.filter((it) => named[it.hold ?? 0]?.lease === lease) ?? [];
        const notices = revoking.map((it) => it.notice ?? {});
        if (lease.isLive()) lease.extend(sent, notices);
      }
    } catch (error) {
      if (!(error instanceof Unavailable)) return this.#findRefused(route, due, error);
      if (!this.#isFailing) warn(`Cannot renew ${due.length} locks, such as ${named[0]?.name}: ${String(error)}`);
      this.#isFailing = true;
    }
  }

  /** A node refuses the whole request for one name without a permission, so the halves are sent separately. */
  async #findRefused(route: Route, due: Lease[], error: unknown): Promise<void> {
    if (due.length > 1) {
      await this.#send(route, due.slice(0, due.length >> 1));
      return this.#send(route, due.slice(due.length >> 1));
    }
    const lease = due[0]!;
    if (lease.refusedAt === undefined) warn(`Cannot renew ${lease.request.title}: ${String(error)}`);
    lease.refusedAt = performance.now();
  }
}
