// Storage guards for `pg`, with the columns and rules of the guards for Java and Python.
import { inspect } from "node:util";
import { InvalidArgument, RowMissing, StaleToken, UsageError, checkKeys, finished } from "./errors.js";
import type { Held } from "./held.js";

/** A `Pool`, `PoolClient` or `Client` of `pg`. */
export interface Database {
  query(sql: string, values?: unknown[]): Promise<{ command: string; rowCount: number | null; rows: unknown[] }>;
}

/** The connection that a pool lends, or else the database itself. */
export type Connection<D> = D extends { totalCount: number; query: infer Query } ? { query: Query } : D;

export interface FencedUpdate {
  /** The new values by column. Without any, the call claims the row, so that earlier holders are refused. */
  set?: Record<string, unknown>;
  /** Numbers to add to columns. */
  add?: Record<string, number | bigint>;
  /** The values that select one row. */
  where: Record<string, unknown>;
  /** Also refuses the same token, for a write that must not be repeated. */
  once?: boolean;
  /** The default is `last_fencing_token`. */
  column?: string;
}

export interface FencedTransaction {
  /** The default is the name of the lock. */
  resource?: string;
  once?: boolean;
}

type PoolClient = Database & NodeJS.EventEmitter & { release(isBroken: boolean): void };

const MAX_TRIES = 3; // the row can be added or changed between the update and the query that explains its failure

const inTransaction = new WeakSet<Database>();

const quote = (name: string) => `"${name.replaceAll('"', '""')}"`;

/** Collects the parameters of one statement. */
class Statement {
  readonly values: unknown[] = [];

  bind(value: unknown): string {
    if (value === undefined) throw new InvalidArgument("a value of a fenced update is undefined; write null for NULL");
    return `$${this.values.push(value)}`;
  }

  condition(where: FencedUpdate["where"]): string {
    const test = (value: unknown) => (value === null ? "IS NULL" : `= ${this.bind(value)}`);
    return Object.entries(where)
      .map(([name, value]) => `${quote(name)} ${test(value)}`)
      .join(" AND ");
  }
}

/** Updates one row and stores the token in it, or throws `StaleToken` or `RowMissing`. */
export async function fencedUpdate(
  database: Database,
  held: Held | bigint,
  table: string,
  update: FencedUpdate,
): Promise<void> {
  checkKeys("option", update, ["where", "set", "add", "once", "column"]);
  const { set = {}, add = {}, where = {}, once = false, column = "last_fencing_token" } = update;
  if (Object.keys(where).length === 0 || column in set || column in add) {
    throw new InvalidArgument(`\`where\` must select one row of ${table}, and only the guard may set ${column}`);
  }
  const [token, target, fence] = [tokenOf(held), table.split(".").map(quote).join("."), quote(column)];
  const [write, read] = [new Statement(), new Statement()];
  const changes = [
    ...Object.entries({ ...set, [column]: token }).map(([name, it]) => `${quote(name)} = ${write.bind(it)}`),
    ...Object.entries(add).map(([name, it]) => `${quote(name)} = ${quote(name)} + ${write.bind(it)}`),
  ];
  // Without the cast, 9 would be newer than 10 in a text column.
  const isNewest = `${fence} IS NULL OR CAST(${fence} AS DECIMAL(19)) ${once ? "<" : "<="} ${write.bind(token)}`;
  const matches = write.condition(where);
  const isOnly = `(SELECT count(*) FROM ${target} WHERE ${matches}) = 1`;
  const writeSql = `UPDATE ${target} SET ${changes.join(", ")} WHERE ${matches} AND (${isNewest}) AND ${isOnly}`;
  const readSql = `SELECT ${fence}::text AS newest FROM ${target} WHERE ${read.condition(where)}`;
  for (let tries = 0; tries < MAX_TRIES; tries++) {
    const { rowCount } = await database.query(writeSql, write.values);
    if (rowCount === 1) return;
    const [row, second] = (await database.query(readSql, read.values)).rows as { newest: string | null }[];
    if (second) throw new UsageError(`\`where\` selects several rows of ${table}, so none was written; use a unique key`);
    if (!row) throw new RowMissing(`${table} has no row with the given ${Object.keys(where).join(", ")}`, "MISSING");
    const newest = BigInt(row.newest ?? 0);
    if (newest > token || (once && newest === token)) throw stale(table, token, newest);
  }
  throw stale(table, token, "a newer one");
}

/**
 * Runs work in a transaction that has presented the token, or throws `StaleToken`. Commits after the work, or rolls
 * back after an error. It needs the schema of `holdfast guard postgres --install`.
 */
export async function fencedTransaction<D extends Database, T>(
  database: D,
  held: Held | bigint,
  work: (connection: Connection<D>) => T | Promise<T>,
  options: FencedTransaction = {},
): Promise<T> {
  checkKeys("option", options, ["resource", "once"]);
  const token = tokenOf(held);
  const resources = options.resource ? [options.resource] : typeof held === "bigint" ? [] : [...held.names].sort();
  if (resources.length === 0) throw new InvalidArgument('a token needs a resource, as in { resource: "orders/42" }');
  const pool = database as unknown as { connect(): Promise<PoolClient> };
  const lent = "totalCount" in database ? await pool.connect() : undefined;
  const connection = lent ?? database;
  // The end of a second transaction would also end the first one, and with it the protection.
  if (inTransaction.has(connection)) {
    throw new UsageError("this connection is in a fenced transaction already; use one connection for each, or a Pool");
  }
  inTransaction.add(connection);
  let isBroken = false;
  const onError = () => (isBroken = true); // without a listener, the error of a lent connection ends the process
  lent?.on("error", onError);
  try {
    await connection.query("BEGIN");
    for (const name of resources) {
      const present = "SELECT holdfast.present($1, $2, $3)::text AS newest";
      const [row] = (await connection.query(present, [name, token, !options.once])).rows as { newest: string | null }[];
      if (row!.newest !== null) throw stale(name, token, BigInt(row!.newest));
    }
    const result = finished(await work(connection as Connection<D>));
    // The query fails after an ignored error, which the commit reports.
    const mark = await connection.query("SELECT current_setting('holdfast.presented', true) AS mark").catch(() => {});
    if (mark && !(mark.rows as { mark: string | null }[])[0]!.mark) {
      throw new UsageError("the work has ended the transaction, so its later writes were stored without the guard");
    }
    if ((await connection.query("COMMIT")).command !== "COMMIT") {
      throw new UsageError("the transaction was rolled back, because the work has ignored the error of a statement");
    }
    return result;
  } catch (error) {
    await connection.query("ROLLBACK").catch(onError);
    throw error;
  } finally {
    inTransaction.delete(connection);
    lent?.release(isBroken);
    lent?.off("error", onError);
  }
}

function tokenOf(held: Held | bigint): bigint {
  const token: unknown = typeof held === "object" ? held?.token : held;
  if (typeof token === "bigint" && token > 0) return token;
  throw new InvalidArgument(`held is ${inspect(held)}; it must be a held lock, or its token as a bigint`);
}

function stale(resource: string, token: bigint, newest: bigint | string): StaleToken {
  const cause = newest === token ? "has written already" : `is stale, and the newest one is ${newest}`;
  return new StaleToken(`the write to ${resource} was refused: token ${token} ${cause}`, "STALE");
}
