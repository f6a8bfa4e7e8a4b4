// Runs the programs of GuardScenariosIT and BankIT, which describe the steps. Reads and writes lines of JSON.
import { createInterface } from "node:readline";
import { connect, fencedTransaction, fencedUpdate, type FencedUpdate, type Handle, type Held } from "holdfast";
import { InvalidArgument, LockLost, NotAcquired, RowMissing, StaleToken, UsageError } from "holdfast";
import { openLibrary, type Library } from "./libraries.js";

type Step =
  | ["lock", string[], number, Step[]]
  | ["lock-until", string[], number, number, Step[]]
  | ["token" | "fenced", string, Step[]]
  | ["fenced-commit", string, boolean, Step[]]
  | ["transaction" | "unknown-handle" | "try" | "together", Step[]]
  | ["release" | "fail" | "pause" | "report-token" | "check"]
  | ["sql" | "lock-until-nothing", string]
  | ["claim" | "read", number]
  | ["write" | "store", number, number]
  | ["add", string, unknown, number, boolean];

/** What the enclosing steps have given to a step. */
interface Scope {
  handle: Handle;
  held?: Held | bigint;
  isUnknown?: boolean;
}

class Failed extends Error {}

const ERRORS = { LockLost, NotAcquired, StaleToken, RowMissing, InvalidArgument, UsageError, Failed };
const locks = connect([], { timeoutMs: 60_000 });
const libraries = new Map<string, Promise<Library>>();
const unreleased: Held[] = [];
const paused = new Map<number, () => void>();
const print = (line: object) => console.log(JSON.stringify(line));

class Program {
  readonly #balances = new Map<number, bigint>();

  constructor(
    private readonly id: number,
    private readonly library: Library,
    private readonly tokens: string[],
  ) {}

  async run(steps: Step[], scope: Scope): Promise<void> {
    for (const step of steps) await this.#step(step, scope);
  }

  async #step(step: Step, scope: Scope): Promise<unknown> {
    const { library } = this;
    const held = scope.held!;
    const wrapper = { query: (text: string) => library.query(library.pool, text) } as unknown as Handle;
    const database = scope.isUnknown ? wrapper : scope.handle;
    const update = (it: FencedUpdate) => fencedUpdate(database, held, "accounts", it);
    const query = (text: string) => library.query(scope.handle, text);
    const balance = (id: number, delta: number) => this.#balances.get(id)! + BigInt(delta);
    switch (step[0]) {
      case "lock":
        return locks.withLock(step[1], { ttlMs: step[2] }, (it) => this.run(step[3], { ...scope, held: it }));
      case "lock-until": {
        const options = { ttlMs: step[2], maxHoldMs: step[3] || undefined, until: database };
        return locks.withLock(step[1], options, (it) => this.run(step[4], { ...scope, held: it }));
      }
      case "lock-until-nothing":
        return unreleased.push(await locks.lock(step[1], { until: undefined }));
      case "together":
        return Promise.all(step[1].map((it) => this.#step(it, scope)));
      case "report-token":
        return this.tokens.push(String(typeof held === "bigint" ? held : held.token));
      case "check":
        return (held as Held).check();
      case "token":
        return this.run(step[2], { ...scope, held: BigInt(step[1]) });
      case "release":
        return (held as Held).release();
      case "transaction":
        return library.transaction(scope.handle, (handle) => this.run(step[1], { ...scope, handle }));
      case "fenced": {
        const work = (handle: unknown) => this.run(step[2], { ...scope, handle: handle as Handle });
        return fencedTransaction(database, held, work, { resource: step[1] });
      }
      case "fenced-commit": {
        const work = (handle: unknown) => this.run(step[3], { ...scope, handle: handle as Handle });
        return fencedTransaction(database, held, work, { resource: step[1], commit: step[2] });
      }
      case "sql":
        return query(step[1]);
      case "claim":
        return update({ where: { id: step[1] } });
      case "read": {
        const [row] = await query(`SELECT balance FROM accounts WHERE id = ${step[1]}`);
        return this.#balances.set(step[1], BigInt(row!.balance as string));
      }
      case "write":
        return update({ set: { balance: balance(step[1], step[2]) }, where: { id: step[1] } });
      case "store":
        return query(`UPDATE accounts SET balance = ${balance(step[1], step[2])} WHERE id = ${step[1]}`);
      case "add":
        return update({ add: { balance: step[3] }, where: { [step[1]]: step[2] }, once: step[4] });
      case "unknown-handle":
        return this.run(step[1], { ...scope, isUnknown: true });
      case "try":
        return this.run(step[1], scope).catch(() => {});
      case "fail":
        throw new Failed("the application has failed");
      case "pause":
        return new Promise<void>((resume) => {
          paused.set(this.id, resume);
          print({ id: this.id, state: "paused" });
        });
      default:
        throw new Error(`unknown step ${JSON.stringify(step)}`);
    }
  }
}

async function run({ id, library: name, url, steps }: { id: number; library: string; url: string; steps: Step[] }) {
  const result = { id, state: "ended", error: "", message: "", token: "", newest: "", tokens: [] as string[] };
  try {
    const key = `${name} ${url}`;
    if (!libraries.has(key)) libraries.set(key, openLibrary(name, url));
    const library = await libraries.get(key)!;
    await new Program(id, library, result.tokens).run(steps, { handle: library.pool });
  } catch (error) {
    const { message, cause, token, newest } = error as StaleToken;
    result.error = Object.entries(ERRORS).find(([, type]) => error instanceof type)?.[0] ?? "Other";
    result.message = cause ? `${message}: ${String(cause)}` : message;
    [result.token, result.newest] = [String(token ?? ""), String(newest ?? "")];
  }
  print(result);
}

process.on("warning", ({ name, message }) => {
  if (name === "HoldfastWarning") print({ warning: message });
});
for await (const line of createInterface({ input: process.stdin })) {
  const command = JSON.parse(line);
  if ("continue" in command) paused.get(command.continue)!();
  else void run(command);
}
process.exit(0);
