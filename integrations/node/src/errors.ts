import { inspect } from "node:util";

/** A failure of a call. */
export class HoldfastError extends Error {
  /**
   * @param reason the name of the error, such as `LIMIT_REACHED`
   * @param mayHaveHappened whether the request can have had an effect
   */
  constructor(
    message: string,
    readonly reason = "",
    readonly mayHaveHappened = false,
  ) {
    super(message);
    this.name = new.target.name;
  }
}

/** Another client holds the lock, and the wait is over. */
export class NotAcquired extends HoldfastError {}

/** The lease has ended, so another client can have the lock. Stop the work. */
export class LockLost extends HoldfastError {
  /** A guard refuses a hold that has ended with an error that is both a `StaleToken` and a `LockLost`. */
  static [Symbol.hasInstance](error: unknown): boolean {
    return super[Symbol.hasInstance](error) || (this === LockLost && error instanceof HoldEnded);
  }
}

/** No node with a majority has answered in time. A lock that was granted unnoticed expires after its TTL. */
export class Unavailable extends HoldfastError {}

/** The credentials are missing or invalid, or lack a permission. */
export class Denied extends HoldfastError {}

/** A value or a setting is not allowed. Nothing was changed. */
export class InvalidArgument extends HoldfastError {}

/** The program uses a lock in a way that would not protect its work. The message shows the right form. */
export class UsageError extends HoldfastError {}

/** A guard has refused a write, because the resource has seen a newer token or the hold has ended. Stop the work. */
export class StaleToken extends HoldfastError {
  /** The token that was refused. */
  declare readonly token?: bigint;
  /** The newest token that the resource has seen. It is absent if the guard does not know it. */
  declare readonly newest?: bigint;

  constructor(message: string, reason?: string, mayHaveHappened?: boolean, token?: bigint, newest?: bigint) {
    super(message, reason, mayHaveHappened);
    // They are not enumerable, because a logger that calls JSON.stringify would fail on a bigint.
    if (token !== undefined) Object.defineProperty(this, "token", { value: token });
    if (newest !== undefined) Object.defineProperty(this, "newest", { value: newest });
  }
}

/** @internal A guard was given a hold that is lost or released. */
export class HoldEnded extends StaleToken {
  constructor(message: string, token: bigint) {
    super(message, "LOST", false, token);
    this.name = "StaleToken";
  }
}

/** No row matches the condition of a fenced update. */
export class RowMissing extends HoldfastError {}

/** @internal */
export function checkKeys(what: string, given: unknown, known: string[]): void {
  if (typeof given !== "object" || given === null) {
    throw new InvalidArgument(`the ${what}s are ${inspect(given)}; they must be an object, as in { ${known[0]}: … }`);
  }
  const unknown = Object.keys(given).find((key) => !known.includes(key));
  if (unknown) throw new InvalidArgument(`unknown ${what} ${unknown}; the ${what}s are ${known.join(", ")}`);
}

/** @internal */
export function millis(field: string, value: unknown, least: number, most: number): number {
  if (typeof value === "number" && value >= least && value <= most) return value;
  throw new InvalidArgument(
    `${field} is ${inspect(value)}; it must be a number of milliseconds from ${least} to ${most}`,
  );
}

/** @internal */
export const warn = (message: string, code?: string): void => process.emitWarning(message, "HoldfastWarning", code);
