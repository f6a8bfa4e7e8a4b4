// Finds out what a handle is. knex, Drizzle and TypeORM begin the transactions, and lend the driver's connection.
import { InvalidArgument, UsageError } from "../errors.js";
import { adaptMysql2 } from "./mysql.js";
import { adaptPg, adaptWrapper } from "./pg.js";
import type { Adapter, Database, Transaction } from "./types.js";

interface Library {
  transaction<T>(work: (handle: unknown) => Promise<T>): Promise<T>;
}

interface Knex extends Library {
  client: { acquireConnection(): Promise<object>; releaseConnection(connection: object): Promise<void> };
  isTransaction?: boolean;
  isCompleted?(): boolean;
}

interface QueryRunner {
  isReleased: boolean;
  connect(): Promise<object>;
  release(): Promise<void>;
}

interface EntityManager extends Library {
  queryRunner?: QueryRunner;
  /** Is named `connection` before TypeORM 1. */
  dataSource?: { createQueryRunner(): QueryRunner };
  connection: { createQueryRunner(): QueryRunner };
}

const KNOWN_HANDLES =
  "a pool, connection or transaction of pg, mysql2, knex, Drizzle or TypeORM, or an implementation of `Transaction`";

/** @internal */
export const RECIPE =
  'For Prisma, Sequelize, Kysely or postgres.js, adapt the recipe under "Prisma" in docs/developers/guard-reference.md';

/** @internal Throws `InvalidArgument` for an unknown handle, at the latest when its connection is borrowed. */
export function adapt(handle: unknown, role = "the database"): Adapter {
  if (Object(handle) !== handle) throw unknown(handle, role);
  const it = handle as object;
  const adapter = adaptOwn(it) ?? adaptKnex(it) ?? adaptDrizzle(it) ?? adaptTypeOrm(it) ?? adaptDriver(it);
  if (adapter) return adapter;
  if (typeof (it as Database).query === "function") return adaptWrapper(it as Database, () => unknown(it, role));
  throw unknown(it, role);
}

function unknown(handle: unknown, role: string): InvalidArgument {
  const what = Object(handle) === handle ? `an unknown ${handle!.constructor?.name ?? "object"}` : typeof handle;
  const hint = handle instanceof Promise ? "await it" : `pass ${KNOWN_HANDLES}. ${RECIPE}`;
  return new InvalidArgument(`${role} is ${what}, so nothing was written; ${hint}`);
}

function adaptDriver(handle: object): Adapter | undefined {
  return adaptPg(handle) ?? adaptMysql2(handle);
}

function driverOf(library: string, connection: unknown): Adapter {
  const adapter = Object(connection) === connection ? adaptDriver(connection as object) : undefined;
  if (adapter) return adapter;
  throw new InvalidArgument(
    `${library} uses an unknown driver; use it with pg or mysql2, or implement \`Transaction\``,
  );
}

function ended(library: string): UsageError {
  return new UsageError(`this transaction of ${library} has ended; await the guard inside the transaction`);
}

function adaptOwn(handle: Partial<Transaction>): Adapter | undefined {
  if (typeof handle.dialect !== "string" || typeof handle.execute !== "function") return undefined;
  if (!["postgresql", "mysql"].includes(handle.dialect) || typeof handle.onEnd !== "function") {
    throw new InvalidArgument('a `Transaction` needs the dialect "postgresql" or "mysql", `execute` and `onEnd`');
  }
  if (typeof handle.beforeCommit !== "function") {
    throw new InvalidArgument(`a \`Transaction\` needs \`beforeCommit\`, so that a loss stops the commit. ${RECIPE}`);
  }
  const own = handle as Transaction;
  return {
    kind: "connection",
    joined: own,
    borrow: (use) =>
      use({
        dialect: own.dialect,
        connection: own,
        execute: (sql, values) => own.execute(sql, values),
        isInTransaction: async () => true,
        onEnd: (callback) => own.onEnd(callback),
        beforeCommit: (check) => own.beforeCommit(check),
      }),
  };
}

function adaptKnex(handle: object): Adapter | undefined {
  const knex = handle as Knex;
  if (typeof handle !== "function" || typeof knex.client?.acquireConnection !== "function") return undefined;
  return {
    kind: knex.isTransaction ? "connection" : "pool",
    joined: knex,
    async borrow(use) {
      if (knex.isCompleted?.()) throw ended("knex");
      const connection = await knex.client.acquireConnection();
      try {
        return await driverOf("knex", connection).borrow(use);
      } finally {
        await knex.client.releaseConnection(connection);
      }
    },
    begin: (work) => knex.transaction(work),
  };
}

function adaptDrizzle(handle: object): Adapter | undefined {
  if (!("$with" in handle && "session" in handle)) return undefined;
  const drizzle = handle as unknown as Library & { session: { client?: unknown } };
  const { kind, borrow } = driverOf("Drizzle", drizzle.session.client);
  return { kind, borrow, joined: drizzle, begin: (work) => drizzle.transaction(work) };
}

/** A `DataSource`, a `QueryRunner` and a `Repository` have an `EntityManager`. */
function adaptTypeOrm(handle: object): Adapter | undefined {
  const candidates = [handle, (handle as { manager?: object }).manager] as Record<string, unknown>[];
  const found = candidates.find((it) => it?.["@instanceof"] === Symbol.for("EntityManager"));
  if (!found) return undefined;
  const manager = found as unknown as EntityManager;
  const own = manager.queryRunner;
  return {
    kind: own ? "connection" : "pool",
    joined: manager,
    async borrow(use) {
      if (own?.isReleased) throw ended("TypeORM");
      const runner = own ?? (manager.dataSource ?? manager.connection).createQueryRunner();
      try {
        return await driverOf("TypeORM", await runner.connect()).borrow(use);
      } finally {
        if (!own) await runner.release();
      }
    },
    begin: (work) => manager.transaction(work),
  };
}
