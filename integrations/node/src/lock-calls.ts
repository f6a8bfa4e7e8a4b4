// Gives each call its lock: one that its transaction or its task has already, or a new one from the cluster.
import { Acquire, Waits, copyOptions, type LockOptions } from "./acquire.js";
import { keptLeases } from "./kept.js";
import { LeaseUse } from "./lease-use.js";
import { Lease } from "./lease.js";
import type { Leases } from "./leases.js";
import { warnOnce } from "./request.js";
import type { Caller } from "./tasks.js";
import { TransactionLocks, needsUntil, waitsForItself } from "./transaction-locks.js";
import { admission, inTurn } from "./turns.js";

const TAKEN_BACK =
  "A task has got back a lock that was kept for an open transaction, so it protects only writes in that transaction." +
  " Name the transaction with `until`";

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
  hold(names: readonly string[], options: LockOptions, caller: Caller): Promise<LeaseUse> {
    return this.#admit(names, options, (acquire) =>
      acquire.options.until === undefined ? this.#forBlock(acquire, caller) : this.#forTransaction(acquire, caller),
    );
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

  #forBlock(acquire: Acquire, caller: Caller): Promise<LeaseUse> {
    const { request, limits } = acquire;
    const use = (lease: Lease) => new LeaseUse(lease, request.names, limits, false);
    const takeBack = async () => {
      await caller.known;
      const isOwn = (it: Lease) => Boolean(caller.task) && it.keeper?.task === caller.task;
      // Another task can be committing, as when this one is the worker of a queue. This call then waits as usual.
      await Promise.all(keptLeases(request.names).filter(isOwn).map((it) => it.awaitWriters()));
      return this.#takeBack(acquire, isOwn, use);
    };
    const hasKept = keptLeases(request.names).length > 0;
    return acquire.run((grant) => use(new Lease(this.leases, request, grant)), hasKept ? takeBack : undefined);
  }

  async #forTransaction(acquire: Acquire, caller: Caller): Promise<LeaseUse> {
    const { request, limits, options } = acquire;
    const transaction = await TransactionLocks.of(options.until, this.#transactions);
    await caller.known; // the program must not continue before its task is known
    const use = (lease: Lease) => {
      const it = new LeaseUse(lease, request.names, limits, true);
      transaction.add(it);
      return it;
    };
    const takeAgain = async () => {
      for (let earlier; (earlier = transaction.earlierCall(acquire)); ) await acquire.awaitEarlier(earlier);
      acquire.checkCancelled();
      const lease = transaction.leaseFor(acquire);
      return lease ? use(lease) : this.#takeBack(acquire, (it) => it.hasWriteOn(transaction.connection), use);
    };
    transaction.join(acquire);
    try {
      return await acquire.run((grant) => use(new Lease(this.leases, request, grant)), takeAgain);
    } finally {
      transaction.leave(acquire);
      acquire.wakeLaterCalls();
    }
  }

  /** Takes a lease that is kept for the task or the transaction of the call, which would otherwise wait for itself. */
  #takeBack(acquire: Acquire, isOwn: (lease: Lease) => boolean, use: (lease: Lease) => LeaseUse) {
    acquire.checkCancelled();
    const { request } = acquire;
    for (const lease of keptLeases(request.names)) {
      if (lease.leases !== this.leases || !isOwn(lease) || !lease.isLive()) continue;
      // One task can serve several transactions, as the worker of a queue does. So the call must name its own.
      if (lease.isUntil) throw acquire.options.until ? waitsForItself(acquire, lease) : needsUntil(acquire);
      if (lease.request.equals(request) && !lease.notice) {
        if (!acquire.options.until) warnOnce(TAKEN_BACK);
        return Object.assign(use(lease), { written: new Set<string>(), keptFor: lease.writers() });
      }
      lease.releaseEarly(lease.notice ? "it is being revoked" : `the program asks for ${request.title} in another way`);
    }
    return undefined;
  }
}
