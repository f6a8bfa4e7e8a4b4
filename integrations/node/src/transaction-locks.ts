// The locks that one client holds until one transaction ends.
import { randomBytes } from "node:crypto";
import type { Acquire } from "./acquire.js";
import { Block, type RunningBlocks } from "./blocks.js";
import { LockLost, UsageError } from "./errors.js";
import { RECIPE, adapt } from "./guard/handles.js";
import type { Link } from "./guard/types.js";
import type { LeaseUse } from "./lease-use.js";
import type { Lease } from "./lease.js";
import { warnEachMinute } from "./long-waits.js";
import type { Request } from "./request.js";

const MAX_SHOWN_NAMES = 5;

/** Concurrent calls share one question, because `pg` warns of concurrent statements. */
const probes = new WeakMap<object, Promise<boolean>>();
/** The number of the open transactions of this process that hold each name. */
const holders = new Map<string, number>();

/** @internal */
export class TransactionLocks {
  /** Tells the cluster that the locks belong together. */
  readonly id = String(randomBytes(8).readBigInt64BE() | 1n);
  readonly #leases = new Map<string, Lease>();
  /** The calls that are asking the cluster, by name. */
  readonly #asking = new Map<string, Acquire>();
  readonly #calls = new Set<Acquire>();
  readonly #uses: LeaseUse[] = [];
  readonly #blocks: RunningBlocks = new Map();
  readonly #ended = new AbortController();

  private constructor(private readonly link: Link) {}

  get connection(): object {
    return this.link.connection;
  }

  /** Finds the open transaction of a handle, or refuses the handle. `known` has the open ones by their connection. */
  static async of(handle: unknown, known: WeakMap<object, TransactionLocks>): Promise<TransactionLocks> {
    const adapter = adapt(handle, "`until`");
    if (adapter.kind === "wrapper") throw endIsHidden();
    if (adapter.kind === "pool") throw notOpen("a pool");
    return adapter.borrow(async (link) => {
      if (!link.onEnd) throw endIsHidden();
      const { connection } = link;
      const probe = probes.get(connection) ?? link.isInTransaction().finally(() => probes.delete(connection));
      probes.set(connection, probe);
      if (!(await probe)) throw notOpen("a connection without an open transaction");
      const existing = known.get(connection);
      if (existing) return existing;
      const locks = new TransactionLocks(link);
      known.set(connection, locks);
      link.onEnd(() => {
        known.delete(connection);
        locks.#end();
      });
      return locks;
    });
  }

  /** Registers a call, so that the end of the transaction cancels it. */
  join(acquire: Acquire): void {
    if (this.#ended.signal.aborted) throw hasEnded(acquire.request);
    acquire.transaction = this;
    this.#calls.add(acquire);
  }

  leave(acquire: Acquire): void {
    this.#calls.delete(acquire);
    acquire.request.names.forEach((name) => this.#asking.get(name) === acquire && this.#asking.delete(name));
  }

  /** Returns another call of this transaction that is asking the cluster for one of the same names. */
  earlierCall({ request }: Acquire): Acquire | undefined {
    return request.names.map((name) => this.#asking.get(name)).find(Boolean);
  }

  /** Returns the lease that this transaction has for a call. Without one, the call is noted as asking for it. */
  leaseFor(acquire: Acquire): Lease | undefined {
    const { request } = acquire;
    const lease = request.names.map((name) => this.#leases.get(name)).find(Boolean);
    if (!lease) return void request.names.forEach((name) => this.#asking.set(name, acquire));
    if (!lease.isLive()) throw new LockLost(`${lease.request.title} is no longer held: ${lease.causeOfLoss}`, "LOST");
    if (!lease.request.covers(request)) throw waitsForItself(acquire, lease);
    return lease;
  }

  add(use: LeaseUse): void {
    this.#uses.push(use);
    this.link.beforeCommit?.(use.lease.checkBeforeCommit);
    const wasFirst = !this.hasLocks;
    for (const name of use.lease.request.names) {
      if (!this.#leases.has(name)) holders.set(name, (holders.get(name) ?? 0) + 1);
      this.#leases.set(name, use.lease);
    }
    if (wasFirst) this.#calls.forEach((it) => it.wake());
  }

  get hasLocks(): boolean {
    return this.#leases.size > 0;
  }

  /** Waits until no other block of this transaction uses the locks of a call, or until the client is closed. */
  async awaitTurn({ request, options }: Acquire, around: readonly Block[], closed: AbortSignal): Promise<Block> {
    const [block, { signal }] = [new Block(this.#blocks, request, around), this.#ended];
    const signals = [signal, closed, ...(options.signal ? [options.signal] : [])];
    await block.awaitTurn(options.waitMs ?? Infinity, signals)?.catch((error: unknown) => {
      throw signal.aborted ? hasEnded(request) : error;
    });
    return block;
  }

  /** The cluster cannot see a cycle that passes through a row lock. */
  warnOfWait({ title }: Request): void {
    const held = [...this.#leases.keys()].slice(0, MAX_SHOWN_NAMES).join(", ");
    warnEachMinute(
      `by a transaction ${title}`,
      `A transaction${held && ` that holds ${held}`} has waited for ${title} for 10 s. If the holder of that lock waits` +
        " for a row of this transaction, neither can continue. Take all locks before the first statement",
    );
  }

  #end(): void {
    this.#ended.abort();
    this.#calls.forEach((it) => it.cancel(hasEnded(it.request)));
    for (const name of this.#leases.keys()) {
      if (holders.get(name) === 1) holders.delete(name);
      else holders.set(name, holders.get(name)! - 1);
    }
    this.#uses.splice(0).forEach((it) => it.onTransactionEnd());
  }
}

/** @internal */
export function waitsForItself({ request }: Acquire, lease: Lease): UsageError {
  const cause = `its transaction holds ${lease.request.title} with other names or options until it ends`;
  const form = "ask for all names, and for the strongest mode, in the first call";
  return new UsageError(`the call for ${request.title} would wait for itself, because ${cause}; ${form}`);
}

/** @internal */
export function warnIfHeldForTransaction({ names }: Request): void {
  const name = names.find((it) => holders.has(it));
  if (name === undefined) return;
  warnEachMinute(
    `for a transaction ${name}`,
    `A call has waited for ${name} for 10 s, which this process holds until a transaction ends. If that transaction` +
      " waits for the call, neither can continue. Give the call its transaction too, with `until`",
  );
}

function hasEnded(request: Request): UsageError {
  const problem = `${request.title} was not taken, because the transaction of \`until\` has ended during the call`;
  return new UsageError(`${problem}; await the call inside the transaction`);
}

function notOpen(what: string): UsageError {
  return new UsageError(`no lock was taken, because \`until\` is ${what}; begin a transaction, and pass its handle`);
}

function endIsHidden(): UsageError {
  const problem = "no lock was taken, because the object in `until` does not report the end of its transaction";
  return new UsageError(`${problem}; take the lock first, and commit inside its block. ${RECIPE}`);
}
