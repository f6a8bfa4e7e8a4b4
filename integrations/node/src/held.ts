// What a program sees of its locks.
import type { LockLost } from "./errors.js";
import type { LeaseUse } from "./lease-use.js";
import type { Notice } from "./lease.js";

const dropped = new FinalizationRegistry<LeaseUse>((use) => use.onDropped());

/** One grant of a lock, which is renewed until it is released or lost. One block can use it. */
export class Held implements AsyncDisposable {
  readonly name: string;
  /** All names, after `lockAll`. */
  readonly names: readonly string[];
  /** The fencing token. Pass it to everything that the lock protects. */
  readonly token: bigint;
  readonly #use: LeaseUse;

  /** @internal */
  constructor(use: LeaseUse) {
    this.name = use.names[0]!;
    this.names = [...use.names];
    this.token = BigInt(use.lease.token);
    this.#use = use;
    dropped.register(this, use);
  }

  /** @internal */
  static useOf(held: unknown): LeaseUse | undefined {
    return typeof held === "object" && held !== null && #use in held ? held.#use : undefined;
  }

  /** Whether the lease is certainly still running. Reads the clock, so it is right after a blocked event loop too. */
  get isHeld(): boolean {
    return this.#use.isHeld();
  }

  /** The time for which the lock is certainly held if no further renewal succeeds. */
  get remainingMs(): number {
    return this.isHeld ? Math.max(0, Math.floor(this.#use.lease.remainingMs)) : 0;
  }

  /** Is aborted with `LockLost` before another client can get the lock: at a loss, and at the release. */
  get signal(): AbortSignal {
    void this.isHeld;
    return this.#use.ended;
  }

  /** Is set when an operator revokes the lock. Finish within `remainingMs`, and release it. */
  get notice(): Notice | undefined {
    return this.#use.notice;
  }

  /** Is aborted together with `notice`. */
  get revoked(): AbortSignal {
    return this.#use.revoked;
  }

  /** Calls a function when the lock is lost. A release does not call it. */
  onLost(callback: (loss: LockLost) => void): void {
    const report = () => this.#use.loss && callback(this.#use.loss);
    if (this.signal.aborted) queueMicrotask(report);
    else this.signal.addEventListener("abort", report);
  }

  /** Throws `LockLost` unless the lock is held. Call it before a step that cannot be fenced. */
  check(): void {
    if (!this.isHeld) throw this.#use.error;
  }

  /** Reports that the work continues. With `progressWithinMs`, the lock is renewed only while this is called. */
  progress(): void {
    this.#use.lease.progressedAt = performance.now();
  }

  /**
   * Releases the lock, and throws `LockLost` if it was lost before. If no node answers within the timeout, the
   * release continues in the background. With the option `until`, it only reports a loss, and the lock is held until
   * its transaction ends.
   */
  release(): Promise<void> {
    return this.#use.release();
  }

  /** `await using` reads this property before its block starts, which is the moment to refuse a used or lost lock. */
  get [Symbol.asyncDispose](): () => Promise<void> {
    if (!(#use in this)) return Held.prototype.release; // a tool inspects the prototype
    return this.#use.disposer();
  }
}
