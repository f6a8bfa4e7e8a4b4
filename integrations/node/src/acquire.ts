// Waits for locks, with a limited number of connections.
import { hostname } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { CallLimit } from "./call-limit.js";
import { HoldfastError, InvalidArgument, NotAcquired, Unavailable, checkKeys, millis } from "./errors.js";
import { abandonAtExit, forget } from "./exit.js";
import type { Handle } from "./guard/types.js";
import type { HoldLimits } from "./lease.js";
import type { Answer, Body, Transport } from "./nodes.js";
import { MAX_POLLS, OpenWaits } from "./open-waits.js";
import { Queue } from "./queue.js";
import { Request, abandon, newId, type Terms } from "./request.js";
import { beginWait, type Wait } from "./telemetry.js";
import * as timing from "./timing.js";
import { inTurn, onAbort } from "./turns.js";
import { pendingReleases } from "./until-leases.js";

export interface LockOptions {
  /** The time for which the lock outlives a holder that has died. The default is 10 s. */
  ttlMs?: number;
  /** The time after which `NotAcquired` is thrown. The default is no limit, and 0 for `tryWithLock`. */
  waitMs?: number;
  /** Cancels the wait. It has no effect once the lock is held. */
  signal?: AbortSignal;
  /** Other shared holders can have the lock at the same time. */
  shared?: boolean;
  /** Makes the name a semaphore with this many permits, of which the holder takes `permits` (default 1). */
  capacity?: number;
  permits?: number;
  /** A text that others can read with `leader`. */
  value?: string;
  /** Describes the holder to people. */
  label?: string;
  /** Renews the lock only while `Held.progress` is called at least this often. */
  progressWithinMs?: number;
  /** The longest time for which the lock is held. Then it is lost, and no longer renewed. */
  maxHoldMs?: number;
  /**
   * Holds the lock until the block and this open transaction have both ended. Pass a transaction of knex, or a
   * `Transaction` with its hooks. If the same transaction asks for the lock again, it gets the same lock with the same
   * token. The blocks of one transaction that use the lock run one at a time.
   */
  until?: Handle;
}

/** @internal More than a timer can wait, so no timer may get a time that grows with the TTL. */
export const MAX_TTL_MS = 400 * 86_400_000;
const OPTIONS = "ttlMs waitMs signal shared capacity permits value label progressWithinMs maxHoldMs until".split(" ");
const MAX_WAITS_PER_LOCK = 16; // in the queue of the cluster; further ones queue in this process
const MAX_OVERTAKING_PER_LOCK = 100;

/** @internal */
export function checkOptions(options: LockOptions): LockOptions {
  checkKeys("option", options, OPTIONS);
  return options;
}

/** @internal A call can start later, when the program has changed its options for the next call. */
export function copyOptions(options: LockOptions): LockOptions {
  const isPlain = Object.getPrototypeOf(checkOptions(options)) === Object.prototype;
  return isPlain ? { ...options } : Object.fromEntries(OPTIONS.map((it) => [it, options[it as keyof LockOptions]]));
}

/** The calls for one lock, and the label of the holder that the cluster has last reported to one of them. */
interface LocalQueue {
  asking: Set<Acquire>;
  waiting: Queue<Acquire>;
  /** The waiting calls that ask the cluster before their turn. */
  overtaking: Set<Acquire>;
  holder?: string;
}

/** @internal The waits of one client. */
export class Waits {
  readonly queues = new Map<string, LocalQueue>();
  readonly open = new OpenWaits();
  /** The requests that tell the cluster that a caller has left. */
  readonly leaving = new Set<Promise<void>>();
  /** Polls have their own limit, so that no other request waits for them. */
  polls?: CallLimit;
}

/** @internal One call that takes a lock, as a series of steps with one request each. */
export class Acquire {
  readonly request: Request;
  readonly limits: HoldLimits;
  /** Is set for a call with `until`. */
  transaction?: { readonly id: string; readonly hasLocks: boolean };
  /** Is set if the call is traced. */
  wait?: Wait;
  readonly #cancelled = new AbortController();
  readonly #body: Record<string, unknown>;
  /** Ends the present pause of a call that waits in this process. */
  #wake?: () => void;
  #laterCalls?: Set<Acquire>;
  #end: number;
  #isQueued = false;
  /** The call has been in the queue of the cluster, perhaps with an earlier tag. */
  #hasWaited = false;
  #queue?: LocalQueue;
  #holder = "";

  constructor(
    private readonly nodes: Transport,
    private readonly waits: Waits,
    names: readonly string[],
    readonly options: LockOptions,
    private readonly calledAt: number,
    private readonly closed: AbortSignal,
  ) {
    const { shared, capacity, permits, value = "" } = options;
    for (const name of names) {
      if (typeof name !== "string") throw new InvalidArgument(`name is ${String(name)}; it must be a string`);
    }
    if (capacity === undefined ? permits !== undefined : shared) {
      throw new InvalidArgument("permits needs a capacity, and a semaphore cannot be shared");
    }
    const terms: Terms =
      capacity === undefined
        ? { mode: shared ? "SHARED" : "EXCLUSIVE", value }
        : { mode: "SEMAPHORE", value, capacity, permits: permits ?? 1 };
    this.request = new Request(names, Math.floor(millis("ttlMs", options.ttlMs ?? 10_000, 100, MAX_TTL_MS)), terms);
    this.#end = calledAt + millis("waitMs", options.waitMs ?? Infinity, 0, Infinity);
    this.limits = {
      progressWithinMs: millis("progressWithinMs", options.progressWithinMs ?? Infinity, 1, Infinity),
      maxHoldMs: millis("maxHoldMs", options.maxHoldMs ?? Infinity, 1, Infinity),
    };
    const wants = names.map((name) => ({ name, terms }));
    this.#body = {
      ...(wants.length === 1 ? wants[0] : { wants }),
      owner: this.request.owner,
      ownerLabel: options.label ?? `Node.js process ${hostname()} ${process.pid}`,
      ttlMs: this.request.ttlMs,
    };
  }

  cancel(reason: unknown): void {
    this.#cancelled.abort(reason);
    this.#wake?.();
  }

  /** Throws if the call is cancelled. In a crowd, `cancel` comes some turns after the signal or the close. */
  checkCancelled(): void {
    const cause = [this.closed, this.options.signal].find((it) => it?.aborted);
    if (cause) this.cancel(cause.reason);
    this.#cancelled.signal.throwIfAborted();
  }

  /** Pauses until the call is woken, or for the given time. */
  async #rest(ms: number): Promise<void> {
    this.checkCancelled();
    let timer: NodeJS.Timeout | undefined;
    await new Promise<void>((resolve) => {
      this.#wake = resolve;
      timer = setTimeout(inTurn, Math.min(ms, timing.MAX_LOCAL_PAUSE_MS), resolve);
    });
    clearTimeout(timer);
    this.checkCancelled();
  }

  /** Waits a while for a call of the same transaction. Even without a wait, that call has time for one answer. */
  async awaitEarlier(earlier: Acquire): Promise<void> {
    const isSilent = earlier.#leftMs > 0 && performance.now() > this.#end + timing.MIN_ATTEMPT_MS;
    if (!this.#leftMs && (earlier.#isQueued || isSilent)) throw earlier.#timedOut();
    (earlier.#laterCalls ??= new Set()).add(this);
    await this.#rest(Math.max(this.#leftMs, timing.PAUSE_AFTER_ERROR_MS));
  }

  wake(): void {
    inTurn(() => this.#wake?.());
  }

  wakeLaterCalls(): void {
    this.#laterCalls?.forEach((it) => inTurn(() => it.#wake?.()));
  }

  /**
   * Waits for the releases of locks whose transaction has just ended. This time does not count toward the call's time
   * limit, so that the call is not refused because of a lock that is already being released.
   */
  async #awaitReleases(releases: Promise<void>[]): Promise<void> {
    const start = performance.now();
    let isDone = false;
    void Promise.all(releases).then(() => ((isDone = true), inTurn(() => this.#wake?.())));
    while (!isDone) await this.#rest(Infinity);
    this.#end += performance.now() - start;
  }

  /** Only some calls for one lock ask the cluster. The others wait in this process. */
  #joinQueue(): { takeTurn: () => boolean; leave: () => void } {
    const [{ queues }, { title }] = [this.waits, this.request];
    const queue: LocalQueue = queues.get(title) ?? { asking: new Set(), waiting: new Queue(), overtaking: new Set() };
    const { asking, waiting, overtaking } = (this.#queue = queue);
    queues.set(title, queue);
    (asking.size < MAX_WAITS_PER_LOCK ? asking : waiting).add(this);
    const leave = () => {
      const wasFirst = this.#isFirst;
      waiting.delete(this);
      overtaking.delete(this);
      this.waits.open.polling.delete(this);
      const next = asking.delete(this) && waiting.shift();
      if (next) {
        asking.add(next);
        inTurn(() => next.#wake?.());
      } else if (asking.size === 0) queues.delete(title);
      const [first] = asking;
      if (wasFirst && first && this.waits.open.polling.has(first)) inTurn(() => first.#wake?.());
    };
    // A transaction with locks can be in a deadlock, which the cluster finds only among the waits that it knows.
    const overtakes = () =>
      this.transaction?.hasLocks === true && overtaking.size < MAX_OVERTAKING_PER_LOCK && overtaking.add(this).has(this);
    return { takeTurn: () => asking.has(this) || overtakes(), leave };
  }

  /**
   * Passes the grant to `keep`, with no pause in which a cancellation could come between them. If `reuse` gives a
   * result, no request is sent.
   */
  async run<T>(keep: (grant: Answer) => T, reuse?: () => Promise<T | undefined>): Promise<T> {
    const { signal } = this.options;
    this.checkCancelled();
    const stopListening = signal && onAbort(signal, () => this.cancel(signal.reason));
    const place = this.#joinQueue();
    abandonAtExit(this.request, this.nodes, () => this.cancel(new HoldfastError("the program ends", "CANCELLED")));
    let leaving: Promise<void> | undefined;
    try {
      const reused = reuse && (await reuse());
      if (reused) return reused;
      this.wait = beginWait(this.request.names);
      if (this.wait?.traceparent) this.#body.traceparent = this.wait.traceparent;
      const releases = this.#end === Infinity ? [] : pendingReleases(this.request.names);
      await (releases.length > 0 && this.#awaitReleases(releases));
      this.checkCancelled();
      while (this.#leftMs && !place.takeTurn()) await this.#rest(this.#leftMs);
      for (;;) {
        const grant = await this.#step();
        this.checkCancelled();
        if (!grant) continue;
        const kept = keep(grant);
        this.wait?.granted(grant.body.granted!.token);
        return kept;
      }
    } catch (error) {
      this.wait?.failed(error);
      // A cancellation or an unknown outcome can have left the request in the queue, or even granted it.
      const isUnknown = this.#cancelled.signal.aborted || !(error instanceof HoldfastError) || error.mayHaveHappened;
      const [{ title }, holder] = [this.request, this.#queue?.holder];
      const cause = holder ? `${title} is locked by ${holder}` : `the call was waiting for ${title}`;
      this.nodes.failures.explain(error, cause);
      if (isUnknown || this.#isQueued) await briefly((leaving = this.#leave()));
      throw error;
    } finally {
      if (!leaving) forget(this.request);
      stopListening?.();
      place.leave();
    }
  }

  #leave(): Promise<void> {
    const leaving = abandon(this.nodes, this.request).finally(() => {
      forget(this.request);
      this.waits.leaving.delete(leaving);
    });
    this.waits.leaving.add(leaving);
    return leaving;
  }

  get #isFirst(): boolean {
    const [first] = this.#queue?.asking ?? [];
    return first === this;
  }

  get #leftMs(): number {
    return Math.max(0, this.#end - performance.now());
  }

  get #isOverdue(): boolean {
    return performance.now() > this.#end + this.nodes.settings.timeoutMs;
  }

  async #step(): Promise<Answer | void> {
    const { open } = this.waits;
    const [wasFirst, waitedMs] = [this.#isFirst, performance.now() - this.calledAt];
    const isOpen =
      this.#leftMs > 0 && (this.#hasWaited ? open.tryQueued(this, waitedMs, wasFirst) : open.tryFirst(this));
    let answer: Answer;
    try {
      answer = await this.#sendInTurn(isOpen);
    } catch (error) {
      return this.#onError(error);
    } finally {
      open.endRequest(this);
    }
    const { granted, notGranted, ended, waiting } = answer.body;
    this.wait?.link(answer.body.holderTraceparent);
    this.#isQueued = Boolean(waiting ?? granted);
    if (granted) return this.#onGranted(answer);
    if (notGranted) throw this.#refusal(notGranted);
    if (ended) return this.#onEnded(ended.how);
    return this.#onWaiting(waiting, isOpen || wasFirst !== this.#isFirst);
  }

  #sendInTurn(isOpen: boolean): Promise<Answer> {
    const { calls, failures, maxQueueMs, settings } = this.nodes;
    if (isOpen && this.#hasWaited) return this.#send(true, settings.timeoutMs); // it has its place among the open waits
    const limit = this.#hasWaited && this.#leftMs ? (this.waits.polls ??= new CallLimit(MAX_POLLS, failures)) : calls;
    const maxWaitMs = this.options.waitMs === 0 ? maxQueueMs : this.#leftMs;
    const waiting = { timeoutMs: settings.timeoutMs, maxWaitMs, signal: this.#cancelled.signal };
    return limit.run(waiting, (leftMs) => this.#send(isOpen, leftMs));
  }

  async #send(isOpen: boolean, timeoutMs: number): Promise<Answer> {
    const { nodes, request } = this;
    const { signal } = this.#cancelled;
    signal.throwIfAborted();
    if (!request.tag) {
      const issuedAt = nodes.recentLeaseTime() ?? (await nodes.leaseTime(timeoutMs, signal));
      this.#body.waitMs = this.#leftMs > timing.ENDLESS_WAIT_MS ? -1 : Math.ceil(this.#leftMs);
      request.tag = { id: newId(), issuedAt };
    }
    const withinMs = this.#hasWaited
      ? this.#leftMs + timing.OPEN_AFTER_WAIT_MS
      : Math.min(timing.FIRST_LONG_POLL_MS, this.#leftMs / 2);
    const blockMs = isOpen ? timing.longPollTime(request.ttlMs, withinMs) : timing.ANSWER_AT_ONCE_MS;
    const limitMs = timing.answerTime(request.ttlMs, nodes.settings.timeoutMs);
    const answerMs = timing.allowForDistance(limitMs, nodes.roundTripMs);
    const body = { ...this.#body, tag: request.tag, blockMs, transactionId: this.transaction?.id };
    const longPollMs = timing.timeoutExtension(blockMs, this.#leftMs, timeoutMs);
    return nodes.call(`${request.path}/acquire`, body, { timeoutMs, attemptMs: blockMs + answerMs, longPollMs, signal });
  }

  #onError(error: unknown): Promise<void> | void {
    if (error instanceof HoldfastError && error.reason === "TOO_LATE" && !this.#isOverdue) {
      this.request.tag = undefined; // it has no hold and no place, or it would have been recognized
    } else if (!(error instanceof Unavailable && this.#isQueued && this.#leftMs)) {
      throw error;
    }
    return sleep(timing.withJitter(timing.PAUSE_AFTER_ERROR_MS));
  }

  /** After a slow answer, the same request renews the lease or reports its end. */
  #onGranted(answer: Answer): Answer | void {
    if (performance.now() - answer.sent.monotonic < this.request.ttlMs / 2) return answer;
    if (this.#isOverdue) {
      throw new Unavailable(`the answers about ${this.request.title} take too long for its TTL`, "UNAVAILABLE", true);
    }
  }

  async #onWaiting(waiting: Body["waiting"], asksAtOnce: boolean): Promise<void> {
    this.#holder = waiting?.holder?.ownerLabel ?? "";
    if (this.#queue && this.#holder) this.#queue.holder = this.#holder;
    const polls = this.#hasWaited && !asksAtOnce;
    this.#hasWaited = true;
    if (polls) await this.#rest(timing.pollPause(this.request.ttlMs, this.#leftMs, this.waits.open.polling.size));
  }

  #onEnded(how: string): void {
    if (how === "TIMED_OUT" || !this.#leftMs) throw this.#timedOut();
    this.request.tag = undefined; // this process was frozen or cut off, and has lost its place
  }

  #refusal({ reason, holder, capacity, cycle, name: ofSet }: NonNullable<Body["notGranted"]>): HoldfastError {
    const name = holder?.name || ofSet || this.request.title;
    if (reason === "HELD") {
      this.#holder = holder?.ownerLabel ?? "";
      if (this.options.waitMs !== 0) return this.#timedOut();
      return new NotAcquired(`${name} is locked by ${this.#holder || "another client"}`, reason);
    }
    if (reason === "DEADLOCK") {
      const names = cycle?.map((it) => it.name).join(", ") ?? name;
      const cause = `DEADLOCK; the holders of ${names} wait for each other. Roll back, and try again`;
      return new NotAcquired(`${this.request.title} was not granted: ${cause}`, reason);
    }
    const kind = capacity ? `a semaphore with capacity ${capacity}` : "a lock";
    return new HoldfastError(reason === "OTHER_KIND" ? `${name} is in use as ${kind}` : `${name}: ${reason}`, reason);
  }

  #timedOut(): NotAcquired {
    const holder = this.#holder && `; it is locked by ${this.#holder}`;
    return new NotAcquired(`${this.request.title} was not granted in time${holder}`, "TIMED_OUT");
  }
}

/** Waits only briefly for work, so that an outage does not keep a caller that has left. */
async function briefly(work: Promise<void>): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  await Promise.race([work, new Promise((resolve) => (timer = setTimeout(resolve, timing.MAX_LATE_RETURN_MS)))]);
  clearTimeout(timer);
}
