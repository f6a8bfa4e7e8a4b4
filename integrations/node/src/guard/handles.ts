// Runs statements and transactions in the way of each library, and only through its public interface.
import { InvalidArgument } from "../errors.js";
import type { Dialect, Transaction, TransactionSource } from "./types.js";

/* eslint-disable-next-line @typescript-eslint/no-explicit-any -- no library is installed to give its types */
type Any = any;

/** @internal */
export type Row = Record<string, unknown>;

/** @internal How a guard uses one handle. */
export interface Adapter {
  /** What a program passes to its library's functions. */
  readonly handle: object;
  /** Is set if all statements of the handle use this one connection, so that transactions must take turns. */
  readonly connection?: object;
  dialect(): Promise<Dialect>;
  /** Runs one statement, whose placeholders are `?`. */
  execute(sql: string, values?: unknown[]): Promise<{ rows: Row[]; rowCount: number }>;
  /** Returns what a query must select to get a whole row of the table, whose name is quoted already. */
  allColumns(table: string): Promise<string>;
  isInTransaction(): Promise<boolean>;
  /** Runs work in a new transaction of the library. */
  begin<T>(work: (transaction: Adapter) => Promise<T>): Promise<T>;
}

/** What differs between the libraries. The result of `send` can have the shape of any driver. */
interface Library {
  dialect?: Dialect;
  connection?: object;
  send(sql: string, values: unknown[], dialect: Dialect): unknown;
  allColumns?(table: string): Promise<string>;
  isInTransaction(): unknown;
  begin?(work: (handle: object) => Promise<unknown>): Promise<unknown>;
}

const MYSQL_IN_TRANSACTION = 1;
const dialects = new WeakMap<object, Dialect>();

/** @internal Throws `InvalidArgument` for an unknown handle. */
export function adapt(given: unknown, known?: Dialect): Adapter {
  const it: Any = Object(given);
  const handle = typeof it.promise === "function" ? it.promise() : (it.manager?.getRepository ? it.manager : it);
  const library = ofOrm(handle) ?? ofDriver(handle) ?? refuse(given);
  const send = async (sql: string, values: unknown[], dialect: Dialect) =>
    resultOf(await library.send(sql, values, dialect));
  const dialect = async () => {
    known ??= library.dialect ?? dialects.get(handle) ?? (await askDialect((sql) => send(sql, [], "mysql")));
    dialects.set(handle, known);
    return known;
  };
  return {
    handle,
    connection: library.connection && (handle === it ? library.connection : it),
    dialect,
    execute: async (sql, values = []) => send(sql, values, await dialect()),
    allColumns: async (table) => library.allColumns?.(table) ?? "*",
    isInTransaction: async () => Boolean(await library.isInTransaction()),
    async begin<T>(work: (transaction: Adapter) => Promise<T>) {
      if (!library.begin) refuse(given);
      const own = "beginTransaction" in handle && !handle.query ? undefined : await dialect();
      // Keep the promise of the work, and return that. After `trx.rollback()`, knex reports a success at once, and
      // drops the error of the work.
      let result: Promise<T> | undefined;
      await library.begin((inner) => (result = work(adapt(inner, own))));
      return result ?? refuse(given);
    },
  };
}

function refuse(given: unknown): never {
  const what = Object(given) === given ? `an unknown ${given!.constructor?.name ?? "object"}` : typeof given;
  throw new InvalidArgument(
    `the database is ${what}, so nothing was written; pass a pool, connection or transaction of pg, mysql2,` +
      ' node:sqlite, knex, Drizzle, TypeORM, Kysely or Prisma. For another library, see "Other libraries for Node.js"' +
      " in docs/developers/guard-reference.md",
  );
}

/**
 * Finds out which database a handle leads to. The query is safe inside a transaction: it begins no snapshot in MySQL,
 * and its failure does not end a transaction of SQLite.
 */
async function askDialect(query: (sql: string) => Promise<{ rows: Row[] }>): Promise<Dialect> {
  try {
    const [row] = (await query("SELECT version() AS version")).rows;
    return /^(PostgreSQL|CockroachDB)/.test(String(row?.version)) ? "postgresql" : "mysql";
  } catch (error) {
    if (describes(error, /no such function/)) return "sqlite";
    throw error;
  }
}

/** @internal Tests the codes and the text of an error, and of the errors of a driver that it wraps. */
export function describes(error: unknown, pattern: RegExp, depth = 0): boolean {
  if (Object(error) !== error || depth > 5) return false;
  const { code, errno, sqlState, originalCode, message, cause, driverError, meta, driverAdapterError } = error as Any;
  return (
    [code, errno, sqlState, originalCode, message].some((it) => pattern.test(String(it))) ||
    [cause, driverError, meta, driverAdapterError].some((it) => describes(it, pattern, depth + 1))
  );
}

/**
 * Converts the result of any driver to rows and a count. A driver returns rows, a count, an object with either, or a
 * pair that begins with one of those.
 */
function resultOf(result: Any): { rows: Row[]; rowCount: number } {
  const isPair = Array.isArray(result) && (Array.isArray(result[0]) || result[0]?.affectedRows !== undefined);
  const it = isPair ? result[0] : result;
  const rows = Array.isArray(it) ? it : (it?.rows ?? []);
  const count = typeof it === "number" ? it : (it?.affectedRows ?? it?.numAffectedRows ?? it?.rowCount);
  return { rows, rowCount: rows.length || Number(count ?? 0) };
}

const hasRows = (sql: string) => /^SELECT | RETURNING /.test(sql);

function numbered(sql: string, dialect: Dialect): string {
  let count = 0;
  return dialect === "postgresql" ? sql.replaceAll("?", () => `$${++count}`) : sql;
}

/**
 * Writes the values into the SQL text as literals. Drizzle and Prisma 8 need that, because this package cannot pass
 * parameters to them without importing the library.
 */
function inlined(sql: string, values: unknown[], dialect: Dialect): string {
  let next = 0;
  return sql.replaceAll("?", () => {
    const given: Any = values[next++];
    const it = given?.toPostgres ? given.toPostgres(String) : given; // as pg does, for example with an interval
    if (it === null || typeof it === "boolean" || typeof it === "bigint" || Number.isFinite(it)) return `(${it})`;
    const date = it instanceof Date && it.toISOString();
    const text = date && dialect === "mysql" ? date.replace("T", " ").slice(0, -1) : date || String(it);
    // Write the value in hexadecimal digits, so that no character can end the literal, whatever the settings of the
    // connection are.
    const hex = (it instanceof Uint8Array ? Buffer.from(it) : Buffer.from(text)).toString("hex");
    if (it instanceof Uint8Array) return dialect === "postgresql" ? `decode('${hex}', 'hex')` : `x'${hex}'`;
    if (dialect === "postgresql") return `E'${hex.replace(/../g, "\\x$&")}'`;
    return dialect === "mysql" ? `_utf8mb4 x'${hex}'` : `CAST(x'${hex}' AS text)`;
  });
}

function ofOrm(it: Any): Library | undefined {
  const begin: Library["begin"] = (work) => it.transaction(work);
  if (it.transactionProvider) {
    return { send: (sql, values) => it.raw(sql, values), isInTransaction: () => it.isTransaction, begin }; // knex
  }
  if (it.selectFrom && it.executeQuery) {
    const compiled = (sql: string, parameters: unknown[]) => ({
      sql,
      parameters,
      query: { kind: "RawNode", sqlFragments: [sql], parameters: [] },
      queryId: { queryId: "holdfast" },
    });
    return {
      send: (sql, values, dialect) => it.executeQuery(compiled(numbered(sql, dialect), values)), // Kysely
      isInTransaction: () => it.isTransaction,
      begin: (work) => it.transaction().execute(work),
    };
  }
  if (it.$with && it.transaction) {
    const driver: Library | undefined = it.$client && ofDriver(it.$client.promise?.() ?? it.$client); // Drizzle
    return {
      connection: driver?.connection && it.$client,
      send: (sql, values, dialect) =>
        it[it.execute ? "execute" : hasRows(sql) ? "all" : "run"](inlined(sql, values, dialect)),
      isInTransaction: () => "rollback" in it || driver?.isInTransaction(),
      // With SQLite, begin the transaction through the driver. With a synchronous driver, Drizzle's own transaction
      // would commit before asynchronous work has run.
      begin: driver?.dialect === "sqlite" ? (work) => driver.begin!(() => work(it)) : begin,
    };
  }
  if (it.getRepository && it.save) {
    const isSqlite = /sqlite|sqljs/.test((it.dataSource ?? it.connection).options.type); // TypeORM
    const runner = isSqlite ? (it.dataSource ?? it.connection).createQueryRunner() : it.queryRunner;
    return {
      connection: runner,
      send: (sql, values, dialect) => it.query(numbered(sql, dialect), values),
      isInTransaction: () => runner?.isTransactionActive,
      begin,
    };
  }
  if (it.$queryRawUnsafe) {
    return {
      send: (sql, values, dialect) =>
        it[hasRows(sql) ? "$queryRawUnsafe" : "$executeRawUnsafe"](numbered(sql, dialect), ...values), // Prisma 7
      isInTransaction: () => !it.$connect,
      begin: (work) => it.$transaction(work),
    };
  }
  if (it.orm && it.raw?.sql) {
    const send: Library["send"] = (sql, values) => sendToPrisma(it, sql, values);
    const allColumns = (table: string) => columnsForPrisma(it, table);
    return { dialect: "postgresql", send, allColumns, isInTransaction: () => !it.close, begin };
  }
  return undefined;
}

/** Prisma 8 must know the columns of a result in advance, so each row comes as one JSON text. */
async function sendToPrisma(prisma: Any, sql: string, values: unknown[]): Promise<unknown> {
  const statement = inlined(sql, values, "postgresql");
  const text = hasRows(sql) ? `WITH it AS (${statement}) SELECT to_jsonb(it)::text AS json FROM it` : statement;
  const raw = prisma.raw.sql(Object.assign([text], { raw: [text] }));
  if (!hasRows(sql)) return prisma.execute(raw.affectedCount().build());
  const rows: { json: string }[] = await prisma.query(raw.returnsRow({ json: "pg/text@1" }).build());
  return rows.map((it) => JSON.parse(it.json));
}

/**
 * Selects the columns of PostgreSQL's types `bigint` and `numeric` as text, because JavaScript would round such a
 * number when it parses the JSON. Each of them is selected twice, and `to_jsonb` keeps the last value of a name.
 */
async function columnsForPrisma(prisma: Any, table: string): Promise<string> {
  // A domain has the output function of its base type, so the condition also finds a domain over these two types.
  const sql = `SELECT format('%I::text%s', attname, CASE WHEN own.typelem <> 0 THEN '[]' END) AS selected
    FROM pg_attribute JOIN pg_type own ON own.oid = atttypid
      JOIN pg_type item ON item.oid = COALESCE(NULLIF(own.typelem, 0), own.oid)
    WHERE attrelid = CAST(? AS regclass) AND item.typoutput::text IN ('int8out', 'numeric_out')`;
  const rows = (await sendToPrisma(prisma, sql, [table])) as Row[];
  return ["*", ...rows.map((it) => it.selected)].join(", ");
}

function ofDriver(it: Any): Library | undefined {
  if (typeof it.dialect === "string" && it.execute) {
    const own: Transaction = it;
    const send: Library["send"] = (sql, values) => own.execute(numbered(sql, own.dialect), values);
    return { dialect: own.dialect, connection: own, send, isInTransaction: () => true };
  }
  if (it.beginTransaction && !it.query) {
    const begin: Library["begin"] = (work) => (it as TransactionSource).beginTransaction(work);
    return { send: () => refuse(it), isInTransaction: () => false, begin };
  }
  if (it.prepare && it.exec) {
    const send: Library["send"] = (sql, values) => sendToSqlite(it.prepare(sql), hasRows(sql), values);
    const isInTransaction = () => it.isTransaction ?? it.inTransaction;
    return { dialect: "sqlite", connection: it, send, isInTransaction, begin: (work) => inTransaction(it, work) };
  }
  if (typeof it.query !== "function") return undefined;
  const isMysql = Boolean(it.escapeId ?? it.getConnection);
  const dialect = isMysql ? "mysql" : "postgresql";
  const send: Library["send"] = async (sql, values) => {
    const result = await it.query(numbered(sql, dialect), values);
    return isMysql || Array.isArray(result?.rows) ? result : refuse(it);
  };
  if (it.getConnection || "totalCount" in it) {
    return { dialect, send, isInTransaction: () => false, begin: (work) => inLentConnection(it, work) };
  }
  return {
    dialect,
    connection: it,
    send,
    // In PostgreSQL, the two times are equal only in the first statement of a transaction.
    isInTransaction: async () =>
      isMysql
        ? (await it.query("DO 0"))[0].serverStatus & MYSQL_IN_TRANSACTION
        : (await it.query("SELECT 1 WHERE transaction_timestamp() <> statement_timestamp()")).rowCount,
    // Begin transactions only on a connection of mysql2 or pg. Any other object might send each statement to a
    // different connection.
    begin: isMysql || it.escapeIdentifier ? (work) => inTransaction(it, work) : undefined,
  };
}

/**
 * Runs a statement in SQLite. It reads all integers as bigint, because `node:sqlite` would otherwise refuse a row with
 * a large token, and then converts the safe integers back to numbers.
 */
function sendToSqlite(statement: Any, hasRows: boolean, values: unknown[]): unknown {
  if (!hasRows) return statement.run(...values);
  statement.setReadBigInts?.(true);
  const narrow = (it: unknown) => (typeof it === "bigint" && Number.isSafeInteger(Number(it)) ? Number(it) : it);
  const rows: Row[] = statement.all(...values);
  return rows.map((row) => Object.fromEntries(Object.entries(row).map(([name, it]) => [name, narrow(it)])));
}

async function inLentConnection(pool: Any, work: (handle: object) => Promise<unknown>): Promise<unknown> {
  const connection = await (pool.getConnection ? pool.getConnection() : pool.connect());
  let isBroken = false;
  const onBroken = () => void (isBroken = true);
  connection.on("error", onBroken); // without a listener, the error of a lent connection ends the process
  try {
    return await inTransaction(connection, work, onBroken);
  } finally {
    if (isBroken && pool.getConnection) connection.destroy();
    else connection.release(isBroken);
    connection.off("error", onBroken);
  }
}

async function inTransaction(connection: Any, work: (handle: object) => Promise<unknown>, onBroken = () => {}) {
  const send = async (sql: string) => (connection.exec ? connection.exec(sql) : connection.query(sql));
  await send("BEGIN");
  try {
    const result = await work(connection);
    await send("COMMIT");
    return result;
  } catch (error) {
    await send("ROLLBACK").catch(onBroken);
    throw error;
  }
}
