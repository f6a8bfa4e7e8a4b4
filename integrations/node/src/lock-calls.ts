// Gives each call its lock: one that its transaction has already, or a new one from the cluster.
import { Acquire, Waits, copyOptions, type LockOptions } from "./acquire.js";
import { enclosingBlocks, type Block } from "./blocks.js";
import { LeaseUse } from "./lease-use.js";
import { Lease } from "./lease.js";
import type { Leases } from "./leases.js";
import { TransactionLocks } from "./transaction-locks.js";
import { admission, inTurn } from "./turns.js";

/** @internal The calls of one client that take locks. */
export class LockCalls {
  readonly #waits = new Waits();
  readonly #running = new Map<Acquire, Promise<unknown>>();
  readonly #transactions = new WeakMap<object, TransactionLocks>();

  constructor(
    private readonly leases: Leases,
    private readonly closed: AbortSignal,
  ) {}

  /** Takes a lock that is renewed. */
  hold(names: readonly string[], options: LockOptions): Promise<LeaseUse> {
    if (options?.until === undefined) return this.#admit(names, options, (acquire) => this.#forBlock(acquire));
    const around = enclosingBlocks();
    return this.#admit(names, options, (acquire) => this.#forTransaction(acquire, around));
  }

  /** Takes a lock that is neither renewed nor released, and returns its token. */
  lease(name: string, options: LockOptions): Promise<bigint> {
    return this.#admit([name], options, (acquire) => acquire.run((grant) => BigInt(grant.body.granted!.token)));
  }

  /** Cancels all calls after the client was closed, and returns their ends. */
  cancel(): Promise<unknown>[] {
    this.#running.forEach((_, acquire) => inTurn(() => acquire.cancel(this.closed.reason)));
    const { leaving } = this.#waits;
    return [Promise.allSettled(this.#running.values()).then(() => Promise.allSettled(leaving))];
  }

  /** A crowd of callers waits here, before it does any work. */
  #admit<T>(names: readonly string[], options: LockOptions, run: (acquire: Acquire) => Promise<T>): Promise<T> {
    const [calledAt, own] = [performance.now(), copyOptions(options)];
    const start = async () => {
      const acquire = new Acquire(this.leases.nodes, this.#waits, names, own, calledAt, this.closed);
      acquire.checkCancelled();
      const result = run(acquire);
      this.#running.set(acquire, result);
      return result.finally(() => this.#running.delete(acquire));
    };
    return admission()?.then(start) ?? start();
  }

  /** Asks the cluster, unless `reuse` gives a result. */
  #ask(acquire: Acquire, use: (lease: Lease) => LeaseUse, reuse?: () => Promise<LeaseUse | undefined>) {
    return acquire.run((grant) => use(new Lease(this.leases, acquire.request, grant, acquire.wait)), reuse);
  }

  #forBlock(acquire: Acquire): Promise<LeaseUse> {
    return this.#ask(acquire, (lease) => new LeaseUse(lease, acquire.request.names, acquire.limits, false));
  }

  async #forTransaction(acquire: Acquire, around: readonly Block[]): Promise<LeaseUse> {
    const transaction = TransactionLocks.of(acquire.options.until, this.#transactions);
    const use = await this.#takeFor(transaction, acquire);
    try {
      use.block = await transaction.awaitTurn(acquire, around, this.closed);
      return use;
    } catch (error) {
      void use.lease.suspend(use);
      throw error;
    }
  }

  async #takeFor(transaction: TransactionLocks, acquire: Acquire): Promise<LeaseUse> {
    const { request, limits } = acquire;
    const use = (lease: Lease) => {
      const it = new LeaseUse(lease, request.names, limits, true);
      transaction.add(it);
      return it;
    };
    const takeAgain = async () => {
      for (let earlier; (earlier = transaction.earlierCall(acquire)); ) await acquire.awaitEarlier(earlier);
      acquire.checkCancelled();
      const lease = transaction.leaseFor(acquire);
      return lease && use(lease);
    };
    transaction.join(acquire);
    try {
      return await this.#ask(acquire, use, takeAgain);
    } finally {
      transaction.leave(acquire);
      acquire.wakeLaterCalls();
    }
  }
}
