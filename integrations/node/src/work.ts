// Checks that the work of a block is over when its function returns.
import { types } from "node:util";
import { UsageError } from "./errors.js";
import { warnOnce } from "./request.js";

const RIGHT_FORM = "read it to its end inside the work, or write `await using held = await locks.lock(name)` inside it";

/** @internal Refuses a generator function, because no line of it would run inside the block. */
export function checkWork(work: unknown): void {
  if (!types.isGeneratorFunction(work)) return;
  throw new UsageError(`the work is a generator, whose body would run unprotected; ${RIGHT_FORM}`);
}

/** @internal Warns of a generator as the result. It is correct only if it yields data that the work has read. */
export function checkResult<T>(result: T): T {
  if (types.isGeneratorObject(result)) {
    warnOnce(`The work has returned a generator, whose body runs after the block. If it needs the lock, ${RIGHT_FORM}`);
  }
  return result;
}
