// Runs transactions that present a token. They need the table of `holdfast guard`.
import { AsyncLocalStorage } from "node:async_hooks";
import { inspect } from "node:util";
import { InvalidArgument, UsageError, checkKeys } from "../errors.js";
import type { Held } from "../held.js";
import { checkResult, checkWork } from "../work.js";
import { Fence } from "./fence.js";
import { adapt, describes, type Adapter } from "./handles.js";
import type { Connection, Handle } from "./types.js";

export interface PresentOptions {
  /** The default is the name of the lock. */
  resource?: string;
  /** Also refuses the same token, for a transaction of PostgreSQL that must not be repeated. */
  once?: boolean;
}

export interface FencedTransaction extends PresentOptions {
  /**
   * Who commits. With true, the guard begins and commits the transaction, and refuses a handle that is in one. With
   * false, the block is a savepoint in your open transaction, and a handle outside of one is refused. By default, the
   * guard commits only a transaction that it has begun.
   */
  commit?: boolean;
}

type Work<T> = (connection: never) => T | Promise<T>;

/** The running work of a transaction that a guard has begun, or of a nested call that has joined it. */
interface Scope {
  readonly database: unknown;
  readonly transaction: Adapter;
  readonly resources: readonly string[];
  readonly failures: unknown[];
  readonly outer?: Scope;
  hasEnded?: boolean;
}

// The maximum number of attempts to begin a transaction. Each conflict means that another transaction has committed, so
// few attempts are enough.
const MAX_TRIES = 20;
const CONFLICT = /^(40001|40P01|1213|1020|P2034)$/;

const scopes = new AsyncLocalStorage<Scope>();
const connectionsInUse = new AsyncLocalStorage<readonly { connection: object; hasEnded?: boolean }[]>();
/** The end of the last call that uses a scope or a connection. */
const queues = new WeakMap<object, Promise<unknown>>();

/** @internal Takes the locks, runs work in a transaction, commits, and releases. */
export async function lockedTransaction<T>(
  names: readonly string[],
  database: unknown,
  work: Work<T>,
  withLock: (use: (held: Held) => Promise<T>) => Promise<T>,
): Promise<T> {
  let outer = scopes.getStore();
  while (outer?.hasEnded) outer = outer.outer;
  if (outer) return join(outer, names, database, work);
  const adapter = adapt(database);
  // Refuse a handle that is in a transaction, unless another call is using its connection. In that case, the
  // transaction belongs to that call, and this call waits for it.
  if (!(adapter.connection && queues.has(adapter.connection)) && (await adapter.isInTransaction())) throw inOpen();
  return withLock((held) =>
    onConnection(adapter, async () => {
      if (await adapter.isInTransaction()) throw inOpen();
      return inNewTransaction(database, adapter, new Fence(held), names, false, work);
    }),
  );
}

/**
 * Runs a nested call in the outer transaction. Nested calls run one at a time, because each expects to have the lock
 * for itself.
 */
function join<T>(outer: Scope, names: readonly string[], database: unknown, work: Work<T>): Promise<T> {
  const own = outer.resources.join(", ");
  if (!names.every((it) => outer.resources.includes(it))) {
    const problem = `cannot lock ${names.join(", ")} inside the transaction of ${own}, which can have read old values`;
    throw new UsageError(`${problem}; name all locks in the outer call`);
  }
  if (database !== outer.database && database !== outer.transaction.handle) {
    throw new UsageError(`cannot join the transaction of ${own} with another database; call this after its work`);
  }
  return inTurn(outer, () => {
    // Refuse the nested call if the transaction has failed. After a deadlock, MariaDB has already rolled back, so each
    // further statement would be committed on its own, without the guard.
    requireSuccess(outer);
    return runScope({ ...outer, outer, hasEnded: false }, work);
  });
}

function requireSuccess({ failures }: Scope): void {
  if (failures.length === 0) return;
  const error = new UsageError("the transaction is rolled back, because its work or a nested call has failed");
  throw Object.assign(error, { cause: failures[0] });
}

async function runScope<T>(scope: Scope, work: Work<T>): Promise<T> {
  try {
    // Await the result inside the scope, because a query of knex or Prisma runs only when it is awaited.
    return checkResult(await scopes.run(scope, async () => await work(scope.transaction.handle as never)));
  } catch (error) {
    scope.failures.push(error);
    throw error;
  } finally {
    while (queues.has(scope)) await queues.get(scope); // the work may not have awaited a nested call
    scope.hasEnded = true;
  }
}

function inTurn<T>(key: object, work: () => Promise<T>): Promise<T> {
  const result = (queues.get(key) ?? Promise.resolve()).then(work);
  const forget = () => void (queues.get(key) === end && queues.delete(key));
  const end: Promise<void> = result.then(forget, forget);
  queues.set(key, end);
  return result;
}

/**
 * Runs work when it has the connection for itself. Work can be nested in other work on the same connection, but must
 * not overlap with it in any other way, because the end of one would commit or roll back the other.
 */
function onConnection<T>({ connection }: Adapter, work: () => Promise<T>): Promise<T> {
  if (!connection) return work();
  const around = (connectionsInUse.getStore() ?? []).filter((it) => !it.hasEnded);
  const own = { connection, hasEnded: false };
  return inTurn(around.findLast((it) => it.connection === connection) ?? connection, () =>
    connectionsInUse.run([...around, own], work).finally(() => (own.hasEnded = true)),
  );
}

/**
 * Runs work in a new transaction. If the start fails with a serialization failure or a deadlock, it retries with a new
 * transaction. That is safe, because no code of the program has run yet.
 */
async function inNewTransaction<T>(
  database: unknown,
  adapter: Adapter,
  fence: Fence,
  resources: readonly string[],
  once: boolean,
  work: Work<T>,
): Promise<T> {
  for (let tries = 1, hasBegun = false; ; tries++) {
    try {
      return await adapter.begin(async (transaction) => {
        await fence.present(transaction, resources, once);
        await transaction.execute("SAVEPOINT holdfast_transaction");
        hasBegun = true;
        const scope: Scope = { database, transaction, resources, failures: [] };
        const result = await runScope(scope, work);
        requireSuccess(scope);
        await release(transaction, "holdfast_transaction");
        fence.check(resources.join(", "));
        return result;
      });
    } catch (error) {
      if (hasBegun || tries === MAX_TRIES || !describes(error, CONFLICT)) throw error;
    }
  }
}

/**
 * Checks that the transaction can still commit. Releasing the savepoint fails if the transaction has failed or ended.
 * Without this check, a commit after an ignored error could report success although the database has rolled back.
 */
async function release(transaction: Adapter, savepoint: string): Promise<void> {
  await transaction.execute(`RELEASE SAVEPOINT ${savepoint}`).catch((cause: unknown) => {
    const message =
      "the transaction had failed or ended before its work returned. The work must not ignore the error of a" +
      " statement, commit or roll back. Only what it has committed itself is stored";
    throw Object.assign(new UsageError(message, "", true), { cause });
  });
}

/**
 * Like `Client.transaction`, for a lock that the program holds. If the handle is in a transaction of PostgreSQL, the
 * work joins it with a savepoint. The option `commit` states which of the two you expect.
 */
export function fencedTransaction<D extends Handle, T>(
  database: D,
  held: Held | bigint,
  work: (connection: Connection<D>) => T | Promise<T>,
  options?: FencedTransaction,
): Promise<T>;
export async function fencedTransaction<T>(
  database: unknown,
  held: Held | bigint,
  work: Work<T>,
  options: FencedTransaction = {},
): Promise<T> {
  checkKeys("option", options, ["resource", "once", "commit"]);
  const { commit, once = false } = options;
  if (commit !== undefined && typeof commit !== "boolean") {
    throw new InvalidArgument(`commit is ${inspect(commit)}; it must be true or false`);
  }
  const [fence, resources, adapter] = [new Fence(held), resourcesOf(held, options), adapt(database)];
  checkWork(work);
  return onConnection(adapter, async () => {
    if (!(await adapter.isInTransaction())) {
      if (commit === false) throw outsideOfTransaction();
      return inNewTransaction(database, adapter, fence, resources, once, work);
    }
    if (commit) throw inOpen();
    await requirePostgres(adapter);
    await adapter.execute("SAVEPOINT holdfast");
    try {
      await fence.present(adapter, resources, once);
      const result = checkResult(await work(adapter.handle as never));
      await release(adapter, "holdfast");
      return result;
    } catch (error) {
      // The error of the work is the cause. If the rollback fails too, the outer transaction cannot commit.
      for (const verb of ["ROLLBACK TO", "RELEASE"]) {
        await adapter.execute(`${verb} SAVEPOINT holdfast`).catch(() => {});
      }
      throw error;
    }
  });
}

/**
 * Presents the token to the open transaction of PostgreSQL, or throws `StaleToken`. Call it before the first read, and
 * roll back after an error.
 */
export async function present(database: Handle, held: Held | bigint, options: PresentOptions = {}): Promise<void> {
  checkKeys("option", options, ["resource", "once"]);
  const [fence, resources, adapter] = [new Fence(held), resourcesOf(held, options), adapt(database)];
  await requirePostgres(adapter);
  if (!(await adapter.isInTransaction())) throw outsideOfTransaction();
  await fence.present(adapter, resources, Boolean(options.once));
  const { rows } = await adapter.execute("SELECT current_setting('holdfast.presented', true) AS mark");
  if (!rows[0]?.mark) throw outsideOfTransaction(); // the handle is that of a transaction that has ended
}

function resourcesOf(held: Held | bigint, { resource }: PresentOptions): readonly string[] {
  const resources = resource ? [resource] : ((held as Held).names ?? []);
  if (resources.length > 0) return resources;
  throw new InvalidArgument('a token needs a resource, as in { resource: "orders/42" }');
}

async function requirePostgres(adapter: Adapter): Promise<void> {
  if ((await adapter.dialect()) === "postgresql") return;
  throw new InvalidArgument("outside of PostgreSQL, a token must be the first statement; use `locks.transaction`");
}

function inOpen(): UsageError {
  const problem = "nothing was done, because the database is in an open transaction, which can have read old values";
  return new UsageError(`${problem}; make the call outside of it, or pass a pool`);
}

function outsideOfTransaction(): UsageError {
  const problem = "the database is not in a transaction, so the token would protect nothing";
  return new UsageError(`${problem}; pass the handle of your transaction, or use \`locks.transaction\``);
}
