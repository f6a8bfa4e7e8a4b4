// The leases of a client: their deadlines, their renewal and their release.
import { uptime } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { LockLost, Unavailable, UsageError } from "./errors.js";
import { forgetGrant, releaseAtExit } from "./exit.js";
import { keep, stopKeeping } from "./kept.js";
import type { Answer, Transport, WireNotice } from "./nodes.js";
import { release, warn, warnOnce, type Request } from "./request.js";
import * as timing from "./timing.js";

const MAX_RENEWALS = 500; // in one request, so that long names fit
const CLOCK_SLACK_MS = 1000; // some systems count their uptime in seconds

type Route = Transport["route"];

/** @internal */
export interface HoldLimits {
  progressWithinMs: number;
  maxHoldMs: number;
}

/** Announces that an operator revokes a lock. */
export interface Notice {
  reason: string;
  by: string;
}

/** @internal A granted request with its deadline. */
export class Lease {
  readonly token: string;
  /** The end of the hold for the program. */
  readonly ended = new AbortController();
  /** The end of the renewal, which is later if the lock is kept for an open transaction. */
  readonly stopped = new AbortController();
  readonly revoked = new AbortController();
  notice?: Notice;
  /** Why the lock was lost. A release is not a loss. */
  loss?: LockLost;
  progressedAt = performance.now();
  refusedAt?: number;
  readonly #clusterId: string;
  readonly #holdUntil: number;
  #sent: Answer["sent"];
  #usableMs = 0;
  #isInBlock = false;
  #disposals = 0;
  #openWrites = 0;
  #released?: Promise<void>;
  #freed?: Promise<boolean>;
  #timer?: NodeJS.Timeout;

  constructor(
    private readonly leases: Leases,
    readonly request: Request,
    { body, sent, clusterId }: Answer,
    private readonly limits: HoldLimits,
  ) {
    const granted = body.granted!;
    [this.token, this.#clusterId, this.#sent] = [granted.token, clusterId, sent];
    this.#holdUntil = performance.now() + limits.maxHoldMs;
    request.isHeld = true;
    releaseAtExit(request, leases.nodes, () => this.#endAtExit());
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

  /** Takes a notice that does not come with a renewal, and so extends nothing. */
  announce(notice: WireNotice): void {
    const sinceRenewalMs = performance.now() - this.#sent.monotonic;
    const graceMs = Number(notice.remainingMs);
    this.extend(this.#sent, [{ ...notice, remainingMs: String(graceMs && graceMs + sinceRenewalMs) }]);
    this.isLive();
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
    return performance.now() - this.progressedAt <= this.limits.progressWithinMs;
  }

  get remainingMs(): number {
    const { monotonic, wall, uptime: up } = this.#sent;
    const passed = performance.now() - monotonic;
    // A jump of the wall clock is a suspension of the machine only if the uptime has jumped too.
    const hasJumped = Date.now() - wall > passed + CLOCK_SLACK_MS;
    const ofLease = this.#usableMs - (hasJumped ? Math.max(passed, uptime() * 1000 - up) : passed);
    return Math.min(ofLease, this.#holdUntil - performance.now());
  }

  /** Whether the lock is being renewed, and is certainly held in the cluster. */
  isLive(): boolean {
    if (this.#clusterId && this.#clusterId !== this.leases.nodes.clusterId) this.lose("its cluster was replaced");
    if (this.remainingMs <= 0) this.lose(this.#causeOfExpiry());
    return !this.stopped.signal.aborted;
  }

  #causeOfExpiry(): string {
    if (performance.now() >= this.#holdUntil) return `it was held for longer than maxHoldMs (${this.limits.maxHoldMs})`;
    if (this.notice) return `it was revoked (${this.notice.reason})`;
    return this.isActive ? "its lease was not renewed in time" : "its holder reported no progress";
  }

  /** Whether the program can rely on the lock. */
  isHeld(): boolean {
    return this.isLive() && !this.ended.signal.aborted;
  }

  /** Reports a loss. The program does not have to call `release` afterwards. */
  lose(cause: string): void {
    if (this.stopped.signal.aborted) return;
    if (this.#freed) warn(`${this.request.title} was lost before the transaction of its fenced write ended: ${cause}`);
    else forgetGrant(this.request);
    this.#stop();
    this.#end(cause, true);
    stopKeeping(this.request);
  }

  #stop(): void {
    clearTimeout(this.#timer);
    this.request.isHeld = false;
    this.leases.open.delete(this);
    this.stopped.abort();
  }

  /** Tells the program, unless this has happened before. */
  #end(cause: string, isLoss: boolean): void {
    if (this.ended.signal.aborted) return;
    const error = this.#error(cause);
    if (isLoss) this.loss = error;
    this.ended.abort(error);
  }

  /** Gives the lock to a block. Only the end of that block releases it. */
  enter(): void {
    if (!this.isHeld()) throw this.ended.signal.reason;
    this.#isInBlock = true;
  }

  /**
   * Returns the function that ends the block of `await using`. A program can also test for that function or call it
   * itself, so only a grant that one block has ended is refused.
   */
  disposer(): () => Promise<void> {
    if (this.#disposals > 0) throw this.#usedTwice();
    if (this.#released) {
      const form = "`await using` gets a lock that was released before, so its block is not protected";
      queueMicrotask(() => this.#disposals > 0 || warnOnce(`${form}; acquire ${this.request.title} for each block`));
    } else {
      this.enter();
    }
    let isCalled = false;
    return () => {
      if (!isCalled && this.#disposals++ > 0) return Promise.reject(this.#usedTwice());
      isCalled = true;
      return this.release();
    };
  }

  #usedTwice(): UsageError {
    const form = "write `await using held = await locks.lock(name)` or `locks.withLock(name, work)` for each block";
    return new UsageError(`${this.request.title} was acquired once, and another block has used that; ${form}`);
  }

  /** Is called when the program has no reference to the grant left. */
  onDropped(): void {
    if (this.#isInBlock || !this.isHeld()) return;
    warn(
      `${this.request.title} is renewed until the program ends, because its grant was dropped without a release. To` +
        " limit a wait, pass waitMs or signal instead of using Promise.race. To keep the lock, keep the grant",
    );
  }

  /** Delays the release until the returned function is called, at the end of the write's transaction. */
  beginWrite(): () => void {
    let isOpen = true;
    this.#openWrites++;
    return () => {
      if (isOpen && --this.#openWrites === 0) stopKeeping(this.request);
      isOpen = false;
    };
  }

  release(): Promise<void> {
    return this.#released ? this.#released.catch(() => {}) : (this.#released = this.#release());
  }

  async #release(): Promise<void> {
    const wasHeld = this.isHeld();
    this.#isInBlock = false;
    this.#end("it was released", false);
    const wasKnown = await this.#free();
    if (!wasHeld) throw this.ended.signal.reason;
    // After the deadline, the lease can have expired while its release waited behind many others.
    if (!wasKnown && this.remainingMs > 0) throw this.#error("another client has ended it");
    if (!wasKnown) warn(`${this.request.title} had ended when its release arrived: it has expired or was revoked`);
  }

  /** A running block can still rely on the lock, so only its end releases it. */
  close(): void {
    if (this.#isInBlock) return this.lose("the client was closed");
    this.#end("the client was closed", true);
    void this.#free();
  }

  /** Returns the token to release, unless a block is running. */
  #endAtExit(): string | undefined {
    if (this.#isInBlock) return undefined;
    this.#stop();
    this.#end("the program ends", false);
    return this.token;
  }

  /** Releases the lock now, or after the open transactions. Gives false if the cluster had ended it before. */
  #free(): Promise<boolean> {
    if (this.#freed) return this.#freed;
    if (this.#openWrites === 0 || !this.isLive()) return (this.#freed = this.#send());
    this.#freed = Promise.resolve(true);
    keep(this.request, async () => {
      const wasLive = !this.stopped.signal.aborted;
      if ((await this.#send()) || !wasLive) return;
      warn(`${this.request.title} was lost before the transaction of its fenced write ended: the cluster has ended it`);
    });
    return this.#freed;
  }

  async #send(): Promise<boolean> {
    this.#stop();
    const answer = release(this.leases.nodes, this.request, this.token);
    this.leases.releases.add(answer);
    const wasKnown = await answer;
    this.leases.releases.delete(answer);
    forgetGrant(this.request);
    return wasKnown;
  }

  #error(cause: string): LockLost {
    return new LockLost(`${this.request.title} is no longer held: ${cause}`, "LOST");
  }
}

/** @internal */
export class Leases {
  readonly open = new Set<Lease>();
  /** The releases that have no answer yet. */
  readonly releases = new Set<Promise<unknown>>();
  readonly #groups = new Map<number, RenewalGroup>();

  constructor(readonly nodes: Transport) {}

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
    private readonly nodes: Transport,
    shortestTtlMs: number,
  ) {
    this.#tickMs = Math.min(shortestTtlMs / 20, 200);
  }

  add(lease: Lease): void {
    this.#members.add(lease);
    lease.stopped.signal.addEventListener("abort", () => this.#members.delete(lease));
    if (!this.#route) void this.#run((this.#route = this.nodes.newRoute()));
  }

  async #run(route: Route): Promise<void> {
    while (this.#members.size > 0) {
      const due = this.#due();
      if (due.length > 0) await this.#send(route, due);
      const pauseMs = this.#isFailing ? timing.withJitter(this.#tickMs) : this.#tickMs;
      if (due.length === 0 || this.#isFailing) await sleep(pauseMs, undefined, { ref: false });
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
    const limitMs = timing.renewalTime(Math.min(...due.map((it) => it.request.ttlMs)));
    const ms = timing.allowForDistance(limitMs, this.nodes.roundTripMs);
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
