// What one call has of a lease, from the grant until the release or the end of its transaction.
import type { Block } from "./blocks.js";
import { LockLost, UsageError } from "./errors.js";
import { endUses, type HoldLimits, type Lease, type Notice, type Use } from "./lease.js";
import { warn, warnOnce } from "./request.js";
import { inLaterTurn } from "./turns.js";

/** @internal The state behind one `Held`. A lease has several if a transaction asks for its lock again. */
export class LeaseUse implements Use {
  notice?: Notice;
  isInBlock = false;
  /** Its turn among the calls of a transaction. */
  block?: Block;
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
    public isUntil: boolean,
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

  markEnded(cause: string, isLoss: boolean): void {
    this.#end ??= { cause, isLoss };
  }

  reportEnd(): void {
    this.#ended?.abort(this.error);
  }

  /** Gives the lock to a block. It lasts at least until the end of that block. */
  enter(): void {
    if (!this.isHeld()) throw this.error;
    this.isInBlock = true;
    this.lease.resume(this);
  }

  /** Hands the lock to a program that has no block for it yet. With `until`, it needs none. */
  withoutBlock(): void {
    this.block?.leaveUnlessUsed();
    if (this.isUntil) void this.lease.suspend(this);
  }

  /** The option `until` was undefined, so the program may expect a transaction to release the lock. */
  warnUnlessReleased(): void {
    inLaterTurn(() => {
      if (this.isInBlock || this.#released || this.#end) return;
      const problem = `No transaction will release ${this.#title}, because \`until\` is undefined`;
      warnOnce(`${problem}. Pass the transaction, or release the lock yourself and leave the option out`);
    });
  }

  /**
   * Returns the function that ends the block of `await using`. A program can also test for that function or call it
   * itself, so only a grant that one block has ended is refused.
   */
  disposer(): () => Promise<void> {
    if (this.#disposals > 0) throw this.#usedTwice();
    if (!this.#released) {
      this.enter();
      this.block?.enterWithCaller();
    } else if (!this.isUntil) {
      const form = "`await using` gets a lock that was released before, so its block is not protected";
      queueMicrotask(() => this.#disposals > 0 || warnOnce(`${form}; acquire ${this.#title} for each block`));
    }
    let isCalled = false;
    return () => {
      if (!isCalled && this.#disposals++ > 0) return Promise.reject(this.#usedTwice());
      isCalled = true;
      return this.endBlock();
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
    endUses([this], "its transaction has ended", false);
    void this.lease.remove(this);
  }

  /** Ends a use outside of a block, because the client is closed. A transaction keeps its lock until it ends. */
  close(): void {
    if (!this.isUntil) void this.lease.remove(this);
  }

  /** The release that the program calls. Before the end of the transaction of `until`, it only reports a loss. */
  release(): Promise<void> {
    if (!this.isUntil) return this.endBlock();
    return this.isHeld() ? Promise.resolve() : Promise.reject(this.error);
  }

  /** Releases the lock, unless a transaction needs it. */
  endBlock(): Promise<void> {
    this.block?.leave();
    return this.#released ? this.#released.catch(() => {}) : (this.#released = this.#release());
  }

  async #release(): Promise<void> {
    if (this.#hasEndedWithTransaction) return;
    const wasHeld = this.isHeld();
    this.isInBlock = false;
    if (!this.isUntil) endUses([this], "it was released", false);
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
