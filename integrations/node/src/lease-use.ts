// What one call has of a lease, from the grant until the release or the end of its transaction.
import { LockLost, UsageError } from "./errors.js";
import type { HoldLimits, Lease, Notice } from "./lease.js";
import { warn, warnOnce } from "./request.js";
import { callInTask, type Caller } from "./tasks.js";

/** @internal The state behind one `Held`. A lease has several if a task or a transaction asks for its lock again. */
export class LeaseUse {
  notice?: Notice;
  isInBlock = false;
  /** Is set if the lease was taken back. Contains the rows and resources that this use has written. */
  written?: Set<string>;
  /** The connections with open writes when a task got the lease back. Is removed at its first write on one of them. */
  keptFor?: object[];
  #end?: { cause: string; isLoss: boolean; error?: LockLost };
  // Signals and errors are expensive, so they are created when the program asks for them.
  #ended?: AbortController;
  #revoked?: AbortController;
  #hasEndedWithTransaction = false;
  #disposals = 0;
  #released?: Promise<void>;

  /** @param isUntil whether the use lasts until `onTransactionEnd` is called */
  constructor(
    readonly lease: Lease,
    readonly names: readonly string[],
    limits: HoldLimits,
    private isUntil: boolean,
  ) {
    lease.add(this, limits, isUntil);
  }

  /** Whether the program can rely on the lock. */
  isHeld(): boolean {
    return this.lease.isLive() && !this.#end;
  }

  /** Why the program can no longer rely on the lock. */
  get error(): LockLost | undefined {
    return this.#end && (this.#end.error ??= this.#error(this.#end.cause));
  }

  /** Like `error`, but a release is not a loss. */
  get loss(): LockLost | undefined {
    return this.#end?.isLoss ? this.error : undefined;
  }

  get ended(): AbortSignal {
    this.#ended ??= new AbortController();
    if (this.#end) this.#ended.abort(this.error);
    return this.#ended.signal;
  }

  get revoked(): AbortSignal {
    this.#revoked ??= new AbortController();
    if (this.notice) this.#revoked.abort(this.#error(`it is being revoked (${this.notice.reason})`));
    return this.#revoked.signal;
  }

  onNotice(notice: Notice): void {
    this.notice = notice;
    if (this.#revoked) void this.revoked;
  }

  /** Tells the program, unless this has happened before. A listener of one use sees that the others have ended too. */
  static endAll(uses: readonly LeaseUse[], cause: string, isLoss: boolean): void {
    uses.forEach((it) => (it.#end ??= { cause, isLoss }));
    uses.forEach((it) => it.#ended?.abort(it.error));
  }

  /** Gives the lock to a block. It lasts at least until the end of that block. */
  enter(): void {
    if (!this.isHeld()) throw this.error;
    this.isInBlock = true;
    this.lease.resume(this);
  }

  /** Hands the lock to a program that has no block for it yet. With `until`, it needs none. */
  withoutBlock(caller: Caller): void {
    if (!this.isUntil) return;
    this.lease.keeper = caller;
    void this.lease.suspend(this);
  }

  /**
   * Returns the function that ends the block of `await using`. A program can also test for that function or call it
   * itself, so only a grant that one block has ended is refused.
   */
  disposer(): () => Promise<void> {
    if (this.#disposals > 0) throw this.#usedTwice();
    if (!this.#released) {
      this.enter();
    } else if (!this.isUntil) {
      const form = "`await using` gets a lock that was released before, so its block is not protected";
      queueMicrotask(() => this.#disposals > 0 || warnOnce(`${form}; acquire ${this.#title} for each block`));
    }
    let isCalled = false;
    return () => {
      if (!isCalled && this.#disposals++ > 0) return Promise.reject(this.#usedTwice());
      isCalled = true;
      return this.#endInTask();
    };
  }

  #usedTwice(): UsageError {
    const form = "write `await using held = await locks.lock(name)` or `locks.withLock(name, work)` for each block";
    return new UsageError(`${this.#title} was acquired once, and another block has used that; ${form}`);
  }

  /** Is called when the program has no reference to the grant left. */
  onDropped(): void {
    if (this.isInBlock || this.isUntil || !this.isHeld()) return;
    warn(
      `${this.#title} is renewed until the program ends, because its grant was dropped without a release. To` +
        " limit a wait, pass waitMs or signal instead of using Promise.race. To keep the lock, keep the grant",
    );
  }

  onTransactionEnd(): void {
    this.isUntil = false;
    if (this.isInBlock) return;
    this.#hasEndedWithTransaction = this.isHeld();
    LeaseUse.endAll([this], "its transaction has ended", false);
    void this.lease.remove(this);
  }

  /** Ends a use outside of a block, because the client is closed. A transaction keeps its lock until it ends. */
  close(): void {
    if (!this.isUntil) void this.lease.remove(this);
  }

  /** The release that the program calls. Before the end of the transaction of `until`, it only reports a loss. */
  release(): Promise<void> {
    if (!this.isUntil) return this.#endInTask();
    return this.isHeld() ? Promise.resolve() : Promise.reject(this.error);
  }

  #endInTask(): Promise<void> {
    // If the lock is kept, the program must not continue before its task is known.
    if (this.lease.canBeKept) return callInTask((caller) => this.endBlock(caller).finally(() => caller.known));
    return this.endBlock(undefined);
  }

  /** Releases the lock, unless a transaction needs it. In that case, the task of the caller can get it back. */
  endBlock(caller: Caller | undefined): Promise<void> {
    if (this.lease.lastUse === this || !this.#released) [this.lease.keeper, this.lease.lastUse] = [caller, this];
    return this.#released ? this.#released.catch(() => {}) : (this.#released = this.#release());
  }

  async #release(): Promise<void> {
    if (this.#hasEndedWithTransaction) return;
    const wasHeld = this.isHeld();
    this.isInBlock = false;
    if (!this.isUntil) LeaseUse.endAll([this], "it was released", false);
    const wasKnown = await (this.isUntil ? this.lease.suspend(this) : this.lease.remove(this));
    if (!wasHeld) throw this.error;
    // After the deadline, the lease can have expired while its release waited behind many others.
    if (!wasKnown && this.lease.remainingMs > 0) throw this.#error("another client has ended it");
    if (!wasKnown) warn(`${this.#title} had ended when its release arrived: it has expired or was revoked`);
  }

  get #title(): string {
    return this.lease.request.title;
  }

  #error(cause: string): LockLost {
    return new LockLost(`${this.#title} is no longer held: ${cause}`, "LOST");
  }
}
