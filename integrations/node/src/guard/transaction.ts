// The guard for PostgreSQL without a column. It needs the schema of `holdfast guard postgres --install`.
import { AsyncLocalStorage } from "node:async_hooks";
import { inspect } from "node:util";
import { InvalidArgument, UsageError, checkKeys } from "../errors.js";
import type { Held } from "../held.js";
import { checkWork, checkResult } from "../work.js";
import { Fence } from "./fence.js";
import { RECIPE, adapt } from "./handles.js";
import { newSavepoint, rolledBack, withNestedTransactions } from "./pg.js";
import type { Adapter, Connection, Handle, Link } from "./types.js";

export interface PresentOptions {
  /** The default is the name of the lock. */
  resource?: string;
  /** Also refuses the same token, for a transaction that must not be repeated. */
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

/** One running call of `fencedTransaction`. */
interface Block {
  hasEnded: boolean;
}

const IN_FAILED_TRANSACTION = "25P02";
const innermost = new WeakMap<object, Block>();
const enclosing = new AsyncLocalStorage<readonly Block[]>();

/**
 * Runs work in a transaction that has presented the token, or throws `StaleToken`. Commits after the work, or rolls
 * back after an error. If the handle is in a transaction already, the work joins it with a savepoint. The option
 * `commit` states which of the two you expect.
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
  work: (connection: never) => T | Promise<T>,
  options: FencedTransaction = {},
): Promise<T> {
  checkKeys("option", options, ["resource", "once", "commit"]);
  const { commit } = options;
  if (commit !== undefined && typeof commit !== "boolean") {
    throw new InvalidArgument(`commit is ${inspect(commit)}; it must be true or false`);
  }
  const presentation = new Presentation(held, options);
  const adapter = adaptForTransaction(database);
  checkWork(work);
  presentation.check();

  async function run(link: Link, block: Block, handle: unknown, isOwn: boolean): Promise<T> {
    await presentation.send(link);
    link.onEnd?.(() => (block.hasEnded = true));
    const result = checkResult(await withNestedTransactions(link, () => work(handle as never)));
    await checkStillOpen(link, block);
    if (isOwn) presentation.checkBeforeCommit();
    return result;
  }

  if (adapter.kind === "pool") {
    if (!adapter.begin) throw notPostgres();
    if (commit === false) throw nobodyCommits();
    return adapter.begin((handle) => inBlock(adapt(handle), (link, block) => run(link, block, handle, true)));
  }
  return inBlock(adapter, async (link, block) => {
    if (await link.isInTransaction()) {
      if (commit) throw cannotCommit();
      return inSavepoint(link, block, () => run(link, block, adapter.joined, false));
    }
    if (commit === false) throw nobodyCommits();
    return adapter.begin!((handle) => run(link, block, handle, true));
  });
}

/**
 * Presents the token to the open transaction of the handle, or throws `StaleToken`. Call it before the first read, and
 * roll back after an error. The lock lasts until the end of the transaction.
 */
export async function present(database: Handle, held: Held | bigint, options: PresentOptions = {}): Promise<void> {
  checkKeys("option", options, ["resource", "once"]);
  const presentation = new Presentation(held, options);
  const adapter = adaptForTransaction(database);
  await adapter.borrow(async (link) => {
    if (link.dialect !== "postgresql") throw notPostgres();
    if (adapter.kind === "pool" || !(await link.isInTransaction())) {
      const form = "pass the handle of an open transaction, or use fencedTransaction";
      throw new InvalidArgument(`the database is not in a transaction, so the token would protect nothing; ${form}`);
    }
    await presentation.send(link);
  });
}

/** A token with the resources for which it is presented. */
class Presentation {
  readonly #fence: Fence;
  readonly #resources: string[];
  readonly #once: boolean;

  constructor(held: Held | bigint, options: PresentOptions) {
    this.#fence = new Fence(held);
    this.#resources = options.resource ? [options.resource] : [...((held as Held).names ?? [])].sort();
    this.#once = Boolean(options.once);
    if (this.#resources.length === 0) {
      throw new InvalidArgument('a token needs a resource, as in { resource: "orders/42" }');
    }
  }

  check(): void {
    this.#fence.check(this.#resources.join(", "));
  }

  checkBeforeCommit(): void {
    this.#fence.checkBeforeCommit(this.#resources.join(", "));
  }

  async send(link: Link): Promise<void> {
    const fence = this.#fence;
    for (const name of this.#resources) {
      const sql = "SELECT holdfast.present($1, $2, $3)::text AS newest";
      const present = async (once: boolean) => {
        const { newest } = (await link.execute(sql, [name, fence.token, !once])).rows[0]!;
        if (newest !== null) throw fence.refusal(name, BigInt(newest as string));
      };
      await fence.withOnce(this.#once, () => JSON.stringify(name), (once) => fence.write(link, name, () => present(once)));
    }
  }
}

function adaptForTransaction(database: unknown): Adapter {
  const adapter = adapt(database);
  if (adapter.kind !== "wrapper") return adapter;
  throw new InvalidArgument(
    "the database is an unknown object, whose `query` can send each statement to another connection; pass the Pool or" +
      " Client of pg itself, a handle of knex, Drizzle or TypeORM, or an implementation of `Transaction`. " +
      RECIPE,
  );
}

function cannotCommit(): UsageError {
  const problem = "nothing was written, because `commit: true` would also commit the transaction that the handle is in";
  return new UsageError(`${problem}; write \`commit: false\` and commit it yourself, or pass a pool`);
}

function nobodyCommits(): UsageError {
  const problem = "nothing was written, because `commit: false` needs an open transaction, and the handle is in none";
  return new UsageError(`${problem}; pass the handle of your transaction, or write \`commit: true\``);
}

function notPostgres(): InvalidArgument {
  return new InvalidArgument("only PostgreSQL can be presented a token; with MySQL or MariaDB, use fencedUpdate");
}

/** Blocks on one connection can nest. If they overlapped otherwise, the end of one would commit or undo the other. */
function inBlock<T>(adapter: Adapter, work: (link: Link, block: Block) => Promise<T>): Promise<T> {
  const around = (enclosing.getStore() ?? []).filter((it) => !it.hasEnded);
  return adapter.borrow(async (link) => {
    if (link.dialect !== "postgresql") throw notPostgres();
    const [outer, block] = [innermost.get(link.connection), { hasEnded: false }];
    if (outer && !outer.hasEnded && !around.includes(outer)) {
      throw new UsageError("another fenced transaction is running on this connection; await it first, or use a pool");
    }
    innermost.set(link.connection, block);
    try {
      return await enclosing.run([...around, block], () => work(link, block));
    } finally {
      block.hasEnded = true;
      if (outer && innermost.get(link.connection) === block) innermost.set(link.connection, outer);
    }
  });
}

async function inSavepoint<T>(link: Link, block: Block, work: () => Promise<T>): Promise<T> {
  const name = newSavepoint();
  await link.execute(`SAVEPOINT ${name}`, []);
  try {
    const result = await work();
    await link.execute(`RELEASE SAVEPOINT ${name}`, []);
    return result;
  } catch (error) {
    // The error of the work is the cause. If the rollback fails too, the outer transaction cannot commit.
    for (const verb of block.hasEnded ? [] : ["ROLLBACK TO", "RELEASE"]) {
      await link.execute(`${verb} SAVEPOINT ${name}`, []).catch(() => {});
    }
    throw error;
  }
}

async function checkStillOpen(link: Link, block: Block): Promise<void> {
  const { rows } = await link
    .execute("SELECT current_setting('holdfast.presented', true) AS mark", [])
    .catch((error: { code?: string }) => Promise.reject(error.code === IN_FAILED_TRANSACTION ? rolledBack() : error));
  if (block.hasEnded || !rows[0]!.mark) {
    const problem = "the work has ended the transaction, so any later write was stored without the guard";
    throw new UsageError(`${problem}; return from the work to commit, or throw to roll back`, "", true);
  }
}
