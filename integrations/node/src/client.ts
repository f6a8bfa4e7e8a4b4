// Acquires locks.
import { hostname } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { HoldfastError, InvalidArgument, NotAcquired, Unavailable, millis } from "./errors.js";
import { abandonAtExit, forget } from "./exit.js";
import { Held, Leases } from "./held.js";
import { Nodes, type Answer, type Body, type Settings } from "./nodes.js";
import { abandon, abandonAll, newId, type Request } from "./request.js";

export interface LockOptions {
  /** The time for which the lock outlives a holder that has died. The default is 10 s. */
  ttlMs?: number;
  /** The time after which `NotAcquired` is thrown. The default is no limit, and 0 for `tryLock`. */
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
}

export interface Leader {
  value: string;
  token: bigint;
}

const OPTIONS = ["ttlMs", "waitMs", "signal", "shared", "capacity", "permits", "value", "label", "progressWithinMs"];

/**
 * Creates a client for the HTTP ports of all nodes. It contacts none yet. Use one client for the whole program.
 *
 * Without endpoints, it reads `HOLDFAST_HTTP_ENDPOINTS` or `HOLDFAST_ENDPOINTS`.
 */
export function connect(endpoints: string | readonly string[] = [], settings: Settings = {}): Client {
  const all = [endpoints].flat();
  if (all.some((it) => typeof it !== "string")) {
    throw new InvalidArgument("each endpoint must be a string; for settings alone, write connect([], settings)");
  }
  return new Client(new Nodes(all, settings));
}

/** Takes locks. */
export class Client implements AsyncDisposable {
  readonly #nodes: Nodes;
  readonly #leases: Leases;
  readonly #waits = new Map<AbortController, Promise<unknown>>();
  #isClosed = false;
  #leaseTime = "0";
  #leaseTimeSeenAt = -Infinity;

  /** @internal */
  constructor(nodes: Nodes) {
    this.#nodes = nodes;
    this.#leases = new Leases(nodes);
  }

  /** Takes a lock and renews it until it is released. Declare the result with `await using`. */
  async lock(name: string, options: LockOptions = {}): Promise<Held> {
    const request = newRequest(name, options);
    const end = performance.now() + millis("waitMs", options.waitMs ?? Infinity, 0, Infinity);
    const progressWithinMs = millis("progressWithinMs", options.progressWithinMs ?? Infinity, 1, Infinity);
    if (this.#isClosed) throw new HoldfastError("the client is closed", "CANCELLED");
    options.signal?.throwIfAborted();
    const wait = new AbortController();
    const cancel = () => wait.abort(options.signal?.reason);
    options.signal?.addEventListener("abort", cancel);
    abandonAtExit(request, this.#nodes);
    const result = this.#acquire(request, end, progressWithinMs, wait.signal);
    this.#waits.set(wait, result);
    try {
      return await result;
    } finally {
      options.signal?.removeEventListener("abort", cancel);
      this.#waits.delete(wait);
    }
  }

  /** Like `lock`, but does not wait by default, and returns null if another client holds the lock. */
  async tryLock(name: string, options: LockOptions = {}): Promise<Held | null> {
    try {
      return await this.lock(name, { ...options, waitMs: options.waitMs ?? 0 });
    } catch (error) {
      if (error instanceof NotAcquired) return null;
      throw error;
    }
  }

  /** Runs work under a lock. Throws `LockLost` afterwards if the lock was lost meanwhile. */
  async withLock<T>(name: string, options: LockOptions, work: (held: Held) => T | Promise<T>): Promise<T> {
    const held = await this.lock(name, options);
    let result: T;
    try {
      result = await work(held);
    } catch (error) {
      await held.release().catch(() => {}); // the error of the work is the cause
      throw error;
    }
    await held.release();
    return result;
  }

  /** Waits until this client is the leader, and publishes a value such as its address. */
  elect(name: string, value: string, options: LockOptions = {}): Promise<Held> {
    return this.lock(name, { ...options, value });
  }

  /** Returns the present leader of an election, if there is one. */
  async leader(name: string): Promise<Leader | null> {
    const holder = (await this.#read(`lock?${new URLSearchParams({ name })}`)).lock?.holders?.[0];
    return holder ? { value: holder.terms?.value ?? "", token: BigInt(holder.token) } : null;
  }

  /** Asks the cluster whether a token is that of a present holder. */
  async check(name: string, token: bigint): Promise<boolean> {
    return "current" in (await this.#read(`lock/check?${new URLSearchParams({ name, token: String(token) })}`));
  }

  /** Ends all waits and releases all locks. The end of the program does this too. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#waits.forEach((_, wait) => wait.abort(new HoldfastError("the client was closed", "CANCELLED")));
    const locks = [...this.#leases.held];
    locks.forEach((held) => held.end("the client was closed"));
    const requests = locks.map((held) => held.request);
    await Promise.allSettled([abandonAll(this.#nodes, requests), ...this.#waits.values()]);
    requests.forEach(forget);
    this.#nodes.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #read(path: string, signal?: AbortSignal): Promise<Body> {
    const { timeoutMs } = this.#nodes.settings;
    return (await this.#nodes.call(path, null, timeoutMs, Math.min(timeoutMs / 3, 3000), signal)).body;
  }

  async #acquire(request: Request, end: number, progressWithinMs: number, signal: AbortSignal): Promise<Held> {
    const { timeoutMs } = this.#nodes.settings;
    let isQueued = false;
    try {
      for (;;) {
        const left = Math.max(0, end - performance.now());
        // A working node answers within the first part, and a frozen one leaves time for the others.
        const eachMs = (left ? request.blockMs : 0) + Math.min(Math.max(request.ttlMs / 5, 500), timeoutMs / 3, 3000);
        if (performance.now() > end + 2 * timeoutMs) {
          throw new Unavailable(`the answers about ${request.name} take too long for its TTL`, "UNAVAILABLE", true);
        }
        if (!request.tag) await this.#renewTag(request, left, signal);
        const answer: Answer | void = await this.#nodes
          .call("lock/acquire", request, isQueued ? Math.max(left, timeoutMs) : timeoutMs, eachMs, signal)
          .catch((error: unknown) => {
            if (!(error instanceof HoldfastError && error.reason === "TOO_LATE")) throw error;
          });
        if (!answer) {
          // It has no hold and no place, or it would have been recognized.
          [request.tag, this.#leaseTimeSeenAt] = [undefined, -Infinity];
          await sleep(50);
          continue;
        }
        const { body, sent }: Answer = answer;
        [this.#leaseTime, this.#leaseTimeSeenAt] = [body.header?.leaseTime ?? "0", sent.monotonic];
        isQueued = Boolean(body.waiting ?? body.granted);
        signal.throwIfAborted();
        // After a slow answer, the same request renews the lease or reports its end.
        if (body.granted && performance.now() - sent.monotonic < request.ttlMs / 2) {
          const held = new Held(this.#leases, request, body.granted, sent, progressWithinMs);
          this.#leases.add(held);
          return held;
        }
        if (body.notGranted) throw refusal(request.name, body.notGranted);
        if (body.ended?.how === "TIMED_OUT" || (body.ended && performance.now() >= end)) {
          throw new NotAcquired(`${request.name} was not granted in time`, "TIMED_OUT");
        }
        if (body.ended) request.tag = undefined; // this process was frozen or cut off, and has lost its place
      }
    } catch (error) {
      // A cancellation or an unknown outcome can have left the request in the queue, or even granted it.
      if (signal.aborted || isQueued || !(error instanceof HoldfastError) || error.mayHaveHappened) {
        await abandon(this.#nodes, request);
      }
      forget(request);
      throw error;
    }
  }

  async #renewTag(request: Request, leftMs: number, signal: AbortSignal): Promise<void> {
    if (performance.now() - this.#leaseTimeSeenAt > 10_000) {
      this.#leaseTime = (await this.#read("node", signal)).leaseTime ?? "0";
      this.#leaseTimeSeenAt = performance.now();
    }
    request.waitMs = leftMs > 1e12 ? -1 : Math.ceil(leftMs);
    request.tag = { id: newId(), issuedAt: this.#leaseTime };
  }
}

function newRequest(name: string, options: LockOptions): Request {
  const { shared, capacity, permits, value = "" } = options;
  if (typeof name !== "string") throw new InvalidArgument(`name is ${String(name)}; it must be a string`);
  const unknown = Object.keys(options).find((key) => !OPTIONS.includes(key));
  if (unknown) throw new InvalidArgument(`unknown option ${unknown}; the options are ${OPTIONS.join(", ")}`);
  if (capacity === undefined ? permits !== undefined : shared) {
    throw new InvalidArgument("permits needs a capacity, and a semaphore cannot be shared");
  }
  const ttlMs = Math.floor(millis("ttlMs", options.ttlMs ?? 10_000, 100, 86_400_000));
  const mode = capacity === undefined ? { mode: shared ? "SHARED" : "EXCLUSIVE" } : { mode: "SEMAPHORE" };
  return {
    name,
    owner: newId(),
    ownerLabel: options.label ?? `Node.js process ${hostname()} ${process.pid}`,
    ttlMs,
    blockMs: Math.floor(Math.min(ttlMs / 3, 5000)),
    terms: { ...mode, value, capacity, permits: capacity === undefined ? undefined : (permits ?? 1) },
  };
}

function refusal(name: string, { reason, holder, capacity }: NonNullable<Body["notGranted"]>): HoldfastError {
  if (reason === "HELD")
    return new NotAcquired(`${name} is locked by ${holder?.ownerLabel || "another client"}`, reason);
  const kind = capacity ? `a semaphore with capacity ${capacity}` : "a lock";
  return new HoldfastError(reason === "OTHER_KIND" ? `${name} is in use as ${kind}` : `${name}: ${reason}`, reason);
}
