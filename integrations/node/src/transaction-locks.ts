// The locks that one client holds until one transaction ends.
import { randomBytes } from "node:crypto";
import type { Acquire } from "./acquire.js";
import { Block, type RunningBlocks } from "./blocks.js";
import { LockLost, UsageError } from "./errors.js";
import type { Transaction } from "./guard/types.js";
import type { LeaseUse } from "./lease-use.js";
import type { Lease } from "./lease.js";
import type { Request } from "./request.js";

interface KnexTransaction {
  executionPromise: Promise<unknown>;
  parentTransaction?: KnexTransaction;
  isCompleted(): boolean;
  rollback(error: unknown): PromiseLike<unknown>;
}

/** The hooks of the outermost transaction of a handle. */
interface Hooks {
  readonly transaction: object;
  onEnd(callback: () => void): void;
  preventCommitAfterLoss(use: LeaseUse): void;
}

function hooksOf(handle: unknown): Hooks {
  const own = Object(handle) as Required<Transaction>;
  if (typeof own.onEnd === "function" && typeof own.beforeCommit === "function") {
    const preventCommitAfterLoss = (use: LeaseUse) => own.beforeCommit(use.lease.checkBeforeCommit);
    return { transaction: own, onEnd: (callback) => own.onEnd(callback), preventCommitAfterLoss };
  }
  let knex = Object(handle) as KnexTransaction;
  if (!knex.executionPromise) {
    const problem = "no lock was taken, because the object in `until` does not report the end of its transaction";
    throw new UsageError(`${problem}; only a transaction of knex does. Use \`locks.transaction\` instead`);
  }
  while (knex.parentTransaction) knex = knex.parentTransaction;
  return {
    transaction: knex,
    onEnd: (callback) => (knex.isCompleted() ? callback() : void knex.executionPromise.then(callback, callback)),
    // knex has no hook before the commit, so roll the transaction back as soon as the lock is lost.
    preventCommitAfterLoss: (use) =>
      use.ended.addEventListener("abort", () => {
        if (use.lease.causeOfLoss && !knex.isCompleted()) knex.rollback(use.error).then(undefined, () => {});
      }),
  };
}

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

  private constructor(private readonly hooks: Hooks) {}

  /** Finds the transaction of a handle, or refuses the handle. `known` has the open ones. */
  static of(handle: unknown, known: WeakMap<object, TransactionLocks>): TransactionLocks {
    const hooks = hooksOf(handle);
    const existing = known.get(hooks.transaction);
    if (existing) return existing;
    const locks = new TransactionLocks(hooks);
    known.set(hooks.transaction, locks);
    hooks.onEnd(() => locks.#end());
    return locks;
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
    this.hooks.preventCommitAfterLoss(use);
    const wasFirst = !this.hasLocks;
    for (const name of use.lease.request.names) this.#leases.set(name, use.lease);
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

  #end(): void {
    this.#ended.abort();
    this.#calls.forEach((it) => it.cancel(hasEnded(it.request)));
    this.#uses.splice(0).forEach((it) => it.onTransactionEnd());
  }
}

function waitsForItself({ request }: Acquire, lease: Lease): UsageError {
  const cause = `its transaction holds ${lease.request.title} with other names or options until it ends`;
  const form = "ask for all names, and for the strongest mode, in the first call";
  return new UsageError(`the call for ${request.title} would wait for itself, because ${cause}; ${form}`);
}

function hasEnded(request: Request): UsageError {
  const problem = `${request.title} was not taken, because the transaction of \`until\` has ended during the call`;
  return new UsageError(`${problem}; await the call inside the transaction`);
}
