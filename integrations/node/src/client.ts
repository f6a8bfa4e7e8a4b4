// The client.
import { setMaxListeners } from "node:events";
import { MAX_TTL_MS, checkOptions, type LockOptions } from "./acquire.js";
import { HoldfastError, InvalidArgument, NotAcquired, Unavailable, checkKeys, millis } from "./errors.js";
import { lockedTransaction } from "./guard/transaction.js";
import type { Connection, Handle } from "./guard/types.js";
import { Held } from "./held.js";
import { Leases } from "./leases.js";
import type { LeaseUse } from "./lease-use.js";
import { LockCalls } from "./lock-calls.js";
import { Nodes, callWithPermit, type Body, type Settings, type Transport } from "./nodes.js";
import { warn } from "./request.js";
import { admission } from "./turns.js";
import { checkResult, checkWork } from "./work.js";

export interface Leader {
  value: string;
  token: bigint;
}

export interface Holder extends Leader {
  label: string;
  /** The time until its lease expires, unless it is renewed. */
  remainingMs: number;
}

export interface LockInfo {
  name: string;
  holders: Holder[];
  waiters: number;
}

export type TransactionOptions = Pick<LockOptions, "ttlMs" | "waitMs" | "signal" | "label" | "maxHoldMs">;

type TransactionWork<D, T> = (connection: Connection<D>) => T | Promise<T>;
type Names = string | readonly string[];
type Work<T> = (held: Held) => T | Promise<T>;

/**
 * Creates a client for the HTTP ports of all nodes. It contacts none yet. Use one client for the whole program.
 *
 * Without endpoints, it reads `HOLDFAST_HTTP_ENDPOINTS` or `HOLDFAST_ENDPOINTS`.
 */
export function connect(endpoints: string | readonly string[] = [], settings: Settings = {}): Client {
  const all = [endpoints].flat();
  if (all.some((it) => typeof it !== "string")) {
    throw new InvalidArgument("each endpoint must be a string; for settings alone, write connect([], settings)");
  }
  return new Client(new Nodes(all, settings));
}

/** Takes locks. */
export class Client implements AsyncDisposable {
  readonly #nodes: Transport;
  readonly #leases: Leases;
  readonly #calls: LockCalls;
  readonly #closed = new AbortController();

  /** @internal */
  constructor(nodes: Transport, leases = new Leases(nodes)) {
    this.#nodes = nodes;
    this.#leases = leases;
    this.#calls = new LockCalls(leases, this.#closed.signal);
    setMaxListeners(0, this.#closed.signal);
  }

  /**
   * Takes a lock and renews it until it is released. Declare the result with `await using`, or pass the option `until`,
   * with which the end of a transaction releases it.
   */
  lock(name: string, options: LockOptions = {}): Promise<Held> {
    return this.#lock([name], options);
  }

  /** Takes all of several locks or none, with one token. Such calls cannot deadlock each other. */
  async lockAll(names: readonly string[], options: LockOptions = {}): Promise<Held> {
    return this.#lock(nameList(names), options);
  }

  /** Runs work under one lock or several. Throws `LockLost` afterwards if the lock was lost meanwhile. */
  withLock<T>(name: Names, options: LockOptions, work: Work<T>): Promise<T>;
  withLock<T>(name: Names, work: Work<T>): Promise<T>;
  async withLock<T>(name: Names, second: LockOptions | Work<T>, third?: Work<T>): Promise<T> {
    const [names, options, work] = blockArguments(name, second, third);
    return runBlock(await this.#calls.hold(names, options), work);
  }

  /**
   * Runs work in a new transaction under one lock or several. The call takes the lock, presents its token as the first
   * statement, runs the work, commits, and releases the lock. The transaction is rolled back if the work throws, or if
   * the client knows before the commit that the lock is lost. The database needs the table that the SQL of
   * `holdfast guard` creates.
   *
   * A handle that is already in a transaction is refused, with one exception: a nested call joins the outer transaction
   * if the outer call already holds all its locks.
   */
  transaction<D extends Handle, T>(name: Names, database: D, work: TransactionWork<D, T>): Promise<T>;
  transaction<D extends Handle, T>(
    name: Names,
    database: D,
    options: TransactionOptions,
    work: TransactionWork<D, T>,
  ): Promise<T>;
  async transaction<T>(name: Names, database: unknown, ...rest: unknown[]): Promise<T> {
    const [names, options, work] = blockArguments(name, rest[0] as LockOptions, rest[1] as Work<T>);
    checkKeys("option", options, ["ttlMs", "waitMs", "signal", "label", "maxHoldMs"]);
    return lockedTransaction(names, database, work, async (transact) => {
      const use = await this.#calls.hold(names, options);
      try {
        use.enter();
        return await transact(new Held(use));
      } finally {
        // Ignore a loss of the lock here: the commit or rollback has already decided the outcome.
        await use.endBlock().catch(() => {});
      }
    });
  }

  /** Like `withLock`, but does not wait by default. If another client holds the lock, it runs nothing and gives null. */
  tryWithLock<T>(name: Names, options: LockOptions, work: Work<T>): Promise<{ value: T } | null>;
  tryWithLock<T>(name: Names, work: Work<T>): Promise<{ value: T } | null>;
  async tryWithLock<T>(name: Names, second: LockOptions | Work<T>, third?: Work<T>): Promise<{ value: T } | null> {
    const [names, options, work] = blockArguments(name, second, third);
    const use = await orNull(this.#calls.hold(names, withoutWait(options)));
    return use && { value: await runBlock(use, work) };
  }

  /** Takes a lock for `ttlMs`, without renewal or release. Returns its token, or null if the lock is held. */
  async lease(name: string, options: { ttlMs: number; value?: string; label?: string }): Promise<bigint | null> {
    checkKeys("option", options, ["ttlMs", "value", "label"]);
    millis("ttlMs", options.ttlMs, 100, MAX_TTL_MS);
    return orNull(this.#calls.lease(name, { ...options, waitMs: 0 }));
  }

  /** Waits until this client is the leader, and publishes a value such as its address. */
  async elect(name: string, value: string, options: LockOptions = {}): Promise<Held> {
    return this.lock(name, { ...checkOptions(options), value });
  }

  /** Returns the present leader of an election, if there is one. */
  async leader(name: string): Promise<Leader | null> {
    return leaderOf(await this.#read("lock", { name }));
  }

  /** Yields the present leader or null, and then each change, until the signal is aborted or the client is closed. */
  async *observe(name: string, options: { signal?: AbortSignal } = {}): AsyncGenerator<Leader | null, void> {
    const signal = options.signal ? AbortSignal.any([options.signal, this.#closed.signal]) : this.#closed.signal;
    let known: Leader | null | undefined;
    while (!signal.aborted) {
      const answer = await this.#read("lock", { name }, signal).catch((error: unknown) => {
        if (signal.aborted) return;
        if (known === undefined || !(error instanceof Unavailable)) throw error;
        warn(`Cannot observe ${name}: ${error.message}`);
      });
      if (!answer) continue;
      const leader = leaderOf(answer);
      if (known === undefined || leader?.token !== known?.token || leader?.value !== known?.value) yield leader;
      known = leader;
      await this.#nodes.awaitEvent(name, answer.header?.appliedIndex ?? "0", signal);
    }
  }

  /** Returns the holders of a lock and the number of its waiters, or null if it is free. */
  async get(name: string): Promise<LockInfo | null> {
    const answer = await this.#read("lock", { name });
    return answer.lock ? { name, holders: holdersOf(answer), waiters: answer.lock.waiterCount ?? 0 } : null;
  }

  /** Asks the cluster whether a token is that of a present holder. */
  async check(name: string, token: bigint): Promise<boolean> {
    return "current" in (await this.#read("lock/check", { name, token: String(token) }));
  }

  /**
   * Ends all waits, reports all locks as lost, and releases them. A running block keeps its lock until it ends, and a
   * `lease` until it expires.
   */
  async close(): Promise<void> {
    this.#closed.abort(new HoldfastError("the client is closed", "CANCELLED"));
    const calls = this.#calls.cancel();
    this.#leases.open.forEach((it) => it.close());
    await Promise.allSettled([...calls, ...this.#leases.releases]);
    this.#nodes.late.close();
    this.#nodes.route.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #read(path: string, query: Record<string, string>, signal?: AbortSignal): Promise<Body> {
    await admission();
    return (await callWithPermit(this.#nodes, `${path}?${new URLSearchParams(query)}`, null, { signal })).body;
  }

  async #lock(names: readonly string[], options: LockOptions): Promise<Held> {
    const lacksTransaction = "until" in checkOptions(options) && options.until === undefined;
    const use = await this.#calls.hold(names, options);
    use.withoutBlock();
    if (lacksTransaction) use.warnUnlessReleased();
    return new Held(use);
  }
}

function blockArguments<T>(name: Names, second: LockOptions | Work<T>, third?: Work<T>) {
  const [options, work] = typeof second === "function" && !third ? [{}, second] : [(second ?? {}) as LockOptions, third];
  if (typeof work !== "function") {
    throw new InvalidArgument("the work must come last, as in withLock(name, options, async (held) => …)");
  }
  checkWork(work);
  return [Array.isArray(name) ? nameList(name) : [name as string], options, work] as const;
}

async function runBlock<T>(use: LeaseUse, work: Work<T>): Promise<T> {
  let result: T;
  try {
    use.enter();
    const run = () => work(new Held(use));
    result = checkResult(await (use.block ? use.block.run(run) : run()));
  } catch (error) {
    await use.endBlock().catch(() => {}); // the error of the work is the cause
    throw error;
  }
  await use.endBlock();
  return result;
}

function withoutWait(options: LockOptions): LockOptions {
  return { ...checkOptions(options), waitMs: options.waitMs ?? 0 };
}

function orNull<T>(acquire: Promise<T>): Promise<T | null> {
  return acquire.catch((error: unknown) => {
    if (error instanceof NotAcquired) return null;
    throw error;
  });
}

function nameList(names: readonly string[]): string[] {
  if (Array.isArray(names) && names.length > 0) return [...new Set<string>(names)];
  throw new InvalidArgument('the names must be an array that is not empty, as in lockAll(["a", "b"])');
}

function holdersOf(answer: Body): Holder[] {
  return (answer.lock?.holders ?? []).map((it) => ({
    label: it.ownerLabel ?? "",
    value: it.terms?.value ?? "",
    token: BigInt(it.token),
    remainingMs: Number(it.remainingMs ?? 0),
  }));
}

function leaderOf(answer: Body): Leader | null {
  const [first] = holdersOf(answer);
  return first ? { value: first.value, token: first.token } : null;
}
