import { inspect } from "node:util";
import { HoldEnded, InvalidArgument, RowMissing, StaleToken, UsageError } from "../errors.js";
import { Held } from "../held.js";
import type { LeaseUse } from "../lease-use.js";
import type { Link } from "./types.js";

/** @internal The hold or the bare token that a guard was given. */
export class Fence {
  readonly token: bigint;
  readonly #use?: LeaseUse;

  constructor(held: Held | bigint) {
    const token: unknown = typeof held === "object" ? held?.token : held;
    if (typeof token !== "bigint" || token <= 0) {
      throw new InvalidArgument(`held is ${inspect(held)}; it must be a held lock, or its token as a bigint`);
    }
    this.token = token;
    this.#use = Held.useOf(held);
  }

  /** Throws if the hold is known to have ended. */
  check(resource: string): void {
    if (!this.#use || this.#use.isHeld()) return;
    const { message } = this.#use.error!;
    throw new HoldEnded(`the write to ${resource} was refused: ${message}`, this.token);
  }

  /** Like `check`, but accepts a lock that the program has released, and that is kept for this commit. */
  checkBeforeCommit(resource: string): void {
    if (!this.#use?.lease.isLive()) this.check(resource);
  }

  /**
   * Runs the statements of one guarded write, and lets the lock last until the end of their transaction. A missing row
   * counts too, because the program can insert it under the lock. A refused token has written nothing.
   */
  async write(link: Link, resource: string, send: () => Promise<void>): Promise<void> {
    if (this.#use && !link.onEnd && (await link.isInTransaction())) {
      throw new UsageError(
        `nothing was written to ${resource}, because the guard cannot see the end of this transaction, so its lock could` +
          " end before the commit. Pass the client of pg itself, or an implementation of `Transaction`",
      );
    }
    this.check(resource);
    const lease = this.#use?.lease;
    const end = lease?.beginWrite(link.connection);
    let needsLock = true;
    try {
      await send();
    } catch (error) {
      needsLock = error instanceof RowMissing;
      throw error;
    } finally {
      if (lease && end && needsLock && link.onEnd) {
        link.beforeCommit?.(lease.checkBeforeCommit);
        link.onEnd(end);
      } else end?.();
    }
  }

  /**
   * Runs the write to one row or resource, and tells it whether to refuse its own token. A hold that was taken back has
   * the token of an earlier block, so `once` applies only from its second write.
   */
  async withOnce(once: boolean, target: () => string, write: (once: boolean) => Promise<void>): Promise<void> {
    const written = this.#use?.written;
    const key = written && target();
    if (!key || written.has(key)) return write(once);
    written.add(key);
    try {
      await write(false);
    } catch (error) {
      if (error instanceof RowMissing || error instanceof HoldEnded) written.delete(key);
      throw error;
    }
  }

  refusal(resource: string, newest: bigint): StaleToken {
    const { token } = this;
    const cause =
      newest === token ? "has claimed it or has written already" : `is stale, and the newest one is ${newest}`;
    return new StaleToken(
      `the write to ${resource} was refused: token ${token} ${cause}`,
      "STALE",
      false,
      token,
      newest,
    );
  }
}
