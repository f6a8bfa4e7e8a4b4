// One grant of the cluster: its deadline, the calls that use it, and its release.
import { uptime } from "node:os";
import { LockLost } from "./errors.js";
import { forgetGrant, releaseAtExit } from "./exit.js";
import type { Answer, Transport, WireNotice } from "./nodes.js";
import { release, warn, type Request } from "./request.js";
import type { Wait } from "./telemetry.js";
import * as timing from "./timing.js";
import { beginWaiting, endWaiting, isWaiting } from "./until-leases.js";

const CLOCK_SLACK_MS = 1000; // some systems count their uptime in seconds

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

/** The limits of a call, and the time at which its `maxHoldMs` ends. */
type Limits = HoldLimits & { holdUntil: number };

const NO_LIMITS: Limits = { progressWithinMs: Infinity, maxHoldMs: Infinity, holdUntil: Infinity };

function stricter(one: Limits, other: Limits): Limits {
  const progressWithinMs = Math.min(one.progressWithinMs, other.progressWithinMs);
  return { ...(one.holdUntil <= other.holdUntil ? one : other), progressWithinMs };
}

/** @internal What a lease needs of the leases of its client. */
export interface LeaseGroup {
  readonly nodes: Transport;
  /** The releases that have no answer yet. */
  readonly releases: Set<Promise<unknown>>;
  add(lease: Lease): void;
  delete(lease: Lease): void;
}

/** @internal What a lease needs of each call that uses it. */
export interface Use {
  readonly isInBlock: boolean;
  /** Whether it lasts until a transaction ends that is still open. */
  readonly isUntil: boolean;
  onNotice(notice: Notice): void;
  /** Only the first end counts. */
  markEnded(cause: string, isLoss: boolean): void;
  reportEnd(): void;
  close(): void;
}

/** @internal Tells the program. A listener of one use sees that the others have ended too. */
export function endUses(uses: readonly Use[], cause: string, isLoss: boolean): void {
  uses.forEach((it) => it.markEnded(cause, isLoss));
  uses.forEach((it) => it.reportEnd());
}

/** @internal A granted request. It is released when its uses have ended. */
export class Lease {
  readonly token: string;
  notice?: Notice;
  /** Why the lock was lost. A release is not a loss. */
  causeOfLoss?: string;
  progressedAt = performance.now();
  refusedAt?: number;
  readonly #clusterId: string;
  readonly #endSpan?: (causeOfLoss?: string) => void;
  readonly #uses = new Set<Use>();
  /** The uses that the program has to end. The others end with their transaction. */
  readonly #running = new Set<Use>();
  #limits = NO_LIMITS;
  /** The limits of the calls with `until`, which apply beyond their blocks. */
  #lastingLimits = NO_LIMITS;
  #sent: Answer["sent"];
  #usableMs = 0;
  #isStopped = false;
  #freed?: Promise<boolean>;
  #timer?: NodeJS.Timeout;

  constructor(
    readonly leases: LeaseGroup,
    readonly request: Request,
    { body, sent, clusterId }: Answer,
    wait?: Wait,
  ) {
    const granted = body.granted!;
    [this.token, this.#clusterId, this.#sent] = [granted.token, clusterId, sent];
    this.#endSpan = wait?.beginHold(this.token);
    releaseAtExit(request, leases.nodes, () => this.#endAtExit());
    this.extend(
      sent,
      (granted.holds ?? [granted]).flatMap((it) => it.notice ?? []),
    );
    leases.add(this);
  }

  extend(sent: Answer["sent"], notices: WireNotice[]): void {
    const ms = Math.min(this.request.ttlMs, ...notices.map((it) => Number(it.remainingMs ?? 0)));
    this.#usableMs = timing.usableTime(ms);
    [this.#sent, this.refusedAt] = [sent, undefined];
    this.watch();
    if (notices[0] && !this.notice) {
      this.notice = { reason: notices[0].reason ?? "", by: notices[0].by ?? "" };
      this.#uses.forEach((it) => it.onNotice(this.notice!));
    }
  }

  /** Takes a notice that does not come with a renewal, and so extends nothing. */
  announce(notice: WireNotice): void {
    const sinceRenewalMs = performance.now() - this.#sent.monotonic;
    const graceMs = Number(notice.remainingMs);
    this.extend(this.#sent, [{ ...notice, remainingMs: String(graceMs && graceMs + sinceRenewalMs) }]);
    this.isLive();
  }

  /** Sets the timer for the deadline. */
  watch(): void {
    clearTimeout(this.#timer);
    const ms = Math.max(1, Math.min(timing.MAX_LOCAL_PAUSE_MS, Math.ceil(this.remainingMs)));
    this.#timer = setTimeout(() => this.isLive() && this.watch(), ms).unref();
  }

  /** The part of the TTL that has passed since the last renewal. */
  ageAt(now: number): number {
    return (now - this.#sent.monotonic) / this.request.ttlMs;
  }

  isActiveAt(now: number): boolean {
    return now - this.progressedAt <= this.#limits.progressWithinMs;
  }

  get remainingMs(): number {
    const { monotonic, wall, uptime: up } = this.#sent;
    const now = performance.now();
    const passed = now - monotonic;
    // A jump of the wall clock is a suspension of the machine only if the uptime has jumped too.
    const hasJumped = Date.now() - wall > passed + CLOCK_SLACK_MS;
    const ofLease = this.#usableMs - (hasJumped ? Math.max(passed, uptime() * 1000 - up) : passed);
    return Math.min(ofLease, this.#limits.holdUntil - now);
  }

  /** Whether the lock is being renewed, and is certainly held in the cluster. */
  isLive(): boolean {
    if (this.#isStopped) return false;
    if (this.#clusterId && this.#clusterId !== this.leases.nodes.clusterId) this.lose("its cluster was restored from a backup");
    else if (this.remainingMs <= 0) this.lose(this.#causeOfExpiry());
    return !this.#isStopped;
  }

  #causeOfExpiry(): string {
    const [now, { holdUntil, maxHoldMs }] = [performance.now(), this.#limits];
    if (now >= holdUntil) return `it was held for longer than maxHoldMs (${maxHoldMs})`;
    if (this.notice) return `it was revoked (${this.notice.reason})`;
    return this.isActiveAt(now) ? "its lease was not renewed in time" : "its holder reported no progress";
  }

  /** Reports a loss. The program does not have to call `release` afterwards. */
  lose(cause: string): void {
    if (this.#isStopped) return;
    this.causeOfLoss = cause;
    const wasWaiting = isWaiting(this);
    if (wasWaiting || [...this.#uses].some((it) => it.isUntil)) this.#warnOfLoss(cause);
    if (!wasWaiting) forgetGrant(this.request);
    this.#stop();
    endUses([...this.#uses], cause, true);
    this.#endSpan?.(cause);
    if (wasWaiting) void this.#free();
  }

  #warnOfLoss(cause: string): void {
    warn(`${this.request.title} was lost before its transaction ended: ${cause}`, "HOLDFAST_LOCK_LOST");
  }

  /** Throws after a loss. */
  readonly checkBeforeCommit = (): void => {
    if (this.isLive() || !this.causeOfLoss) return;
    const loss = `${this.request.title} is no longer held: ${this.causeOfLoss}`;
    throw new LockLost(`the transaction was rolled back, because ${loss}`, "LOST");
  };

  #stop(): void {
    clearTimeout(this.#timer);
    this.#isStopped = true;
    this.leases.delete(this);
  }

  /** Whether the program holds the lock until the end of a transaction that is still open. */
  get isUntil(): boolean {
    return !this.#freed && this.#uses.size > this.#running.size;
  }

  get isReleased(): boolean {
    return this.#freed !== undefined;
  }

  /** Adds the use of a call. Its limits replace those of earlier calls, unless these had `until`. */
  add(use: Use, limits: HoldLimits, isUntil: boolean): void {
    this.progressedAt = performance.now();
    const own = { ...limits, holdUntil: this.progressedAt + limits.maxHoldMs };
    if (this.#uses.size === 0) this.#limits = this.#lastingLimits = NO_LIMITS;
    if (isUntil) this.#lastingLimits = stricter(this.#lastingLimits, own);
    this.#limits = stricter(this.#limits, own);
    if (limits.maxHoldMs !== Infinity) this.watch();
    this.#uses.add(use);
    if (this.notice) use.onNotice(this.notice);
    this.resume(use);
  }

  /** The program has to end this use. */
  resume(use: Use): void {
    this.#running.add(use);
    endWaiting(this);
  }

  /** This use lasts until its transaction ends. */
  suspend(use: Use): Promise<boolean> {
    this.#running.delete(use);
    return this.#releaseOrWait();
  }

  /** Ends a use. Gives false if this has released the lock, and the cluster had ended it before. */
  remove(use: Use): Promise<boolean> {
    this.#uses.delete(use);
    return this.suspend(use);
  }

  async #releaseOrWait(): Promise<boolean> {
    if (this.#running.size > 0) return true;
    if (this.#freed || this.#uses.size === 0 || !this.isLive()) return this.#free();
    beginWaiting(this);
    if (this.isUntil) this.#limits = this.#lastingLimits;
    return true;
  }

  /** A running block can still rely on the lock, so only its end releases it. */
  close(): void {
    const uses = [...this.#uses];
    if (uses.some((it) => it.isInBlock)) return this.lose("the client was closed");
    endUses(uses, "the client was closed", true);
    uses.forEach((it) => it.close());
  }

  /** Returns the token to release, unless a block is running. */
  #endAtExit(): string | undefined {
    const uses = [...this.#uses];
    if (uses.some((it) => it.isInBlock)) return undefined;
    this.#stop();
    endUses(uses, "the program ends", false);
    return this.token;
  }

  #free(): Promise<boolean> {
    return (this.#freed ??= this.#send());
  }

  async #send(): Promise<boolean> {
    const isUnawaited = isWaiting(this) && !this.#isStopped;
    this.#stop();
    const answer = release(this.leases.nodes, this.request, this.token);
    this.leases.releases.add(answer);
    const wasKnown = await answer;
    this.leases.releases.delete(answer);
    forgetGrant(this.request);
    endWaiting(this);
    this.#endSpan?.(wasKnown ? undefined : "the cluster has ended it");
    if (!wasKnown && isUnawaited) this.#warnOfLoss("the cluster has ended it");
    return wasKnown;
  }
}
