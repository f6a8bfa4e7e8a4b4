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
export class LockLost extends HoldfastError {}

/** No node with a majority has answered in time. A lock that was granted unnoticed expires after its TTL. */
export class Unavailable extends HoldfastError {}

/** The credentials are missing or invalid, or lack a permission. */
export class Denied extends HoldfastError {}

/** A value or a setting is not allowed. Nothing was changed. */
export class InvalidArgument extends HoldfastError {}

/** The program uses a lock in a way that would not protect its work. The message shows the right form. */
export class UsageError extends HoldfastError {}

/** A guard has refused a write, because the resource has seen a newer token. Stop the work. */
export class StaleToken extends HoldfastError {}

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

/** @internal Returns the result of some work, unless it is a generator, whose body has not run yet. */
export function finished<T>(result: T): T {
  const it = result as Partial<Generator> | null | undefined;
  if (typeof it?.next !== "function" || typeof it.return !== "function") return result;
  throw new UsageError(
    "the work has returned a generator, whose body would run unprotected; read it to its end inside the work, or write" +
      " `await using held = await locks.lock(name)` inside the generator",
  );
}
