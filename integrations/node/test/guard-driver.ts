// Runs the programs of GuardsIT. The class Steps there explains each step.
import { createInterface } from "node:readline";
import * as holdfast from "holdfast";
import { openLibrary, type Library } from "./libraries.js";

/* eslint-disable-next-line @typescript-eslint/no-explicit-any -- JSON */
type Step = [string, ...any[]];

interface Place {
  handle: holdfast.Handle;
  /** What a locked transaction gets: the pool, or the program's own transaction. */
  database: holdfast.Handle;
  fence: holdfast.Held | bigint;
}

class Failed extends Error {}

const locks = holdfast.connect([], { timeoutMs: 60_000 });
const libraries = new Map<string, Promise<Library>>();
const paused = new Map<number, () => void>();
const say = (message: object) => console.log(JSON.stringify(message));

async function run(id: number, library: Library, program: Step[]): Promise<void> {
  const table = library.model ?? "accounts";
  const paid = library.model ? "paid" : "PAID";
  let balance = 0;

  async function all(steps: Step[], place: Place): Promise<void> {
    for (const step of steps) await one(step, place);
  }

  async function one([name, first, second, body]: Step, place: Place): Promise<unknown> {
    const { handle, database, fence } = place;
    const inside = (handle: unknown) => all(body, { ...place, handle: handle as holdfast.Handle });
    switch (name) {
      case "transaction":
        return locks.transaction(first, database, { ttlMs: second }, inside);
      case "under":
        return holdfast.fencedTransaction(database, fence, inside, { resource: first, commit: true });
      case "own":
        return library.transaction((it) => all(body, { ...place, handle: it, database: it }));
      case "lock":
        return locks.withLock(first, { ttlMs: 600_000, shared: second }, (it) => all(body, { ...place, fence: it }));
      case "token":
        return all(body, { ...place, fence: BigInt(first) });
      case "ignore":
        return all(body, place).catch(() => {});
      case "release":
        return (fence as holdfast.Held).release();
      case "read":
        return (balance = Number(await library.balance(handle, first)));
      case "write":
        return library.change(handle, first, { balance: balance - 30 });
      case "pay":
        return library.change(handle, first, { state: paid });
      case "claim": {
        const row = await holdfast.claim(handle, fence, table, { where: { id: first } });
        return (balance = Number(row.balance));
      }
      case "update":
        return holdfast.fencedUpdate(handle, fence, table, { set: { balance: balance - 30 }, where: { id: first } });
      case "overwrite": {
        const debit = { add: { balance: -30 }, set: { state: paid }, where: { id: first, "balance >=": 30 } };
        return holdfast.overwrite(handle, fence, table, { ...debit, once: second });
      }
      case "sql":
        return library.sql(handle, first);
      case "pause":
        return new Promise<void>((resolve) => (paused.set(id, resolve), say({ id, state: "paused" })));
      case "fail":
        throw new Failed();
      default:
        throw new Error(`unknown step ${name}`);
    }
  }

  await all(program, { handle: library.pool, database: library.pool, fence: 0n });
}

function kindOf(error: unknown): string {
  const { LockLost, StaleToken, RowMissing, UsageError, InvalidArgument } = holdfast;
  const kinds = { Failed, LockLost, StaleToken, RowMissing, Refused: UsageError };
  if (error instanceof InvalidArgument) return "Refused";
  return Object.entries(kinds).find(([, kind]) => error instanceof kind)?.[0] ?? "Other";
}

for await (const line of createInterface({ input: process.stdin })) {
  const { id, library, url, steps } = JSON.parse(line);
  if (!steps) {
    paused.get(id)!();
    continue;
  }
  const key = `${library} ${url}`;
  if (!libraries.has(key)) libraries.set(key, openLibrary(library, url));
  libraries
    .get(key)!
    .then((it) => run(id, it, steps))
    .then(
      () => say({ id, state: "ended", error: "" }),
      (error) => say({ id, state: "ended", error: kindOf(error), message: `${error?.stack} ${error?.cause ?? ""}` }),
    );
}
process.exit();
