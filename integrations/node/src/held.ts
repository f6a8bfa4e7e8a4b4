// What a program sees of its locks.
import type { LockLost } from "./errors.js";
import type { Lease, Notice } from "./leases.js";

const dropped = new FinalizationRegistry<Lease>((lease) => lease.onDropped());

/** One grant of a lock, which is renewed until it is released or lost. One block can use it. */
export class Held implements AsyncDisposable {
  readonly name: string;
  /** All names, after `lockAll`. */
  readonly names: readonly string[];
  /** The fencing token. Pass it to everything that the lock protects. */
  readonly token: bigint;
  readonly #lease: Lease;

  /** @internal */
  constructor(lease: Lease) {
    this.name = lease.request.names[0]!;
    this.names = [...lease.request.names];
    this.token = BigInt(lease.token);
    this.#lease = lease;
    dropped.register(this, lease);
  }

  /** @internal */
  static leaseOf(held: unknown): Lease | undefined {
    return typeof held === "object" && held !== null && #lease in held ? held.#lease : undefined;
  }

  /** Whether the lease is certainly still running. Reads the clock, so it is right after a blocked event loop too. */
  get isHeld(): boolean {
    return this.#lease.isHeld();
  }

  /** The time for which the lock is certainly held if no further renewal succeeds. */
  get remainingMs(): number {
    return this.isHeld ? Math.max(0, Math.floor(this.#lease.remainingMs)) : 0;
  }

  /** Is aborted with `LockLost` before another client can get the lock: at a loss, and at the release. */
  get signal(): AbortSignal {
    void this.isHeld;
    return this.#lease.ended.signal;
  }

  /** Is set when an operator revokes the lock. Finish within `remainingMs`, and release it. */
  get notice(): Notice | undefined {
    return this.#lease.notice;
  }

  /** Is aborted together with `notice`. */
  get revoked(): AbortSignal {
    return this.#lease.revoked.signal;
  }

  /** Calls a function when the lock is lost. A release does not call it. */
  onLost(callback: (loss: LockLost) => void): void {
    const report = () => this.#lease.loss && callback(this.#lease.loss);
    if (this.signal.aborted) queueMicrotask(report);
    else this.signal.addEventListener("abort", report);
  }

  /** Throws `LockLost` unless the lock is held. Call it before a step that cannot be fenced. */
  check(): void {
    this.signal.throwIfAborted();
  }

  /** Reports that the work continues. With `progressWithinMs`, the lock is renewed only while this is called. */
  progress(): void {
    this.#lease.progressedAt = performance.now();
  }

  /**
   * Releases the lock, and throws `LockLost` if it was lost before. If no node answers, the lease expires. If a fenced
   * write is not committed yet, the call returns at once, and the release is sent at the end of that transaction.
   */
  release(): Promise<void> {
    return this.#lease.release();
  }

  /** `await using` reads this property before its block starts, which is the moment to refuse a used or lost lock. */
  get [Symbol.asyncDispose](): () => Promise<void> {
    if (!(#lease in this)) return Held.prototype.release; // a tool inspects the prototype
    return this.#lease.disposer();
  }
}
