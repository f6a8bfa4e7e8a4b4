// The locks that one client holds until one transaction ends.
import type { Acquire } from "./acquire.js";
import { LockLost, UsageError } from "./errors.js";
import { RECIPE, adapt } from "./guard/handles.js";
import type { LeaseUse } from "./lease-use.js";
import type { Lease } from "./lease.js";

/** Concurrent calls share one question, because `pg` warns of concurrent statements. */
const probes = new WeakMap<object, Promise<boolean>>();

/** @internal */
export class TransactionLocks {
  readonly #leases = new Map<string, Lease>();
  /** The calls that are asking the cluster, by name. */
  readonly #asking = new Map<string, Acquire>();
  readonly #calls = new Set<Acquire>();
  readonly #uses: LeaseUse[] = [];
  #hasEnded = false;

  private constructor(readonly connection: object) {}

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
      const locks = new TransactionLocks(connection);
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
    if (this.#hasEnded) throw hasEnded(acquire);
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
    use.lease.request.names.forEach((name) => this.#leases.set(name, use.lease));
  }

  #end(): void {
    this.#hasEnded = true;
    this.#calls.forEach((it) => it.cancel(hasEnded(it)));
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
export function needsUntil({ request }: Acquire): UsageError {
  const problem = `${request.title} was not taken, because this task holds it until the end of a transaction`;
  return new UsageError(`${problem}; give this call its transaction too, with \`until\``);
}

function hasEnded({ request }: Acquire): UsageError {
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
