// Each database library that the guards know, used as an application would use it.
import { createRequire } from "node:module";
import { DatabaseSync } from "node:sqlite";
import { eq, sql as drizzleSql } from "drizzle-orm";
import { drizzle as drizzleOnSqlite } from "drizzle-orm/better-sqlite3";
import * as mysqlCore from "drizzle-orm/mysql-core";
import { drizzle as drizzleOnMysql } from "drizzle-orm/mysql2";
import { drizzle as drizzleOnPg } from "drizzle-orm/node-postgres";
import * as pgCore from "drizzle-orm/pg-core";
import * as sqliteCore from "drizzle-orm/sqlite-core";
import type { Handle } from "holdfast";
import knex, { type Knex } from "knex";
import { Kysely, MysqlDialect, PostgresDialect, SqliteDialect, sql as kyselySql } from "kysely";
import mysql from "mysql2/promise";
import pg from "pg";
import { DataSource, EntitySchema, type EntityManager } from "typeorm";

export interface Changes {
  balance?: number;
  state?: string;
}

/** A pool. `H` is the type of its handle and of the handles of its transactions. */
export interface Library<H = Handle> {
  pool: H;
  /** What the guards get for the table `accounts`, if that is a model. */
  model?: object;
  sql(handle: H, text: string): PromiseLike<unknown>;
  balance(handle: H, id: number): Promise<unknown>;
  change(handle: H, id: number, changes: Changes): PromiseLike<unknown>;
  /** Commits after the work, or rolls back after an error. */
  transaction(work: (inner: H) => Promise<unknown>): Promise<unknown>;
}

type Tables = { accounts: { id: number; balance: number; state: string } };
type Query = (text: string) => Promise<unknown>;

const CONNECTIONS = 8;
const isPostgres = (url: string) => url.startsWith("postgres");
const require = createRequire(import.meta.url);
const fileOf = (url: string) => (url.startsWith("sqlite") ? url.replace("sqlite://", "") : undefined);
const betterSqlite = (file: string) => new (require("better-sqlite3"))(file);
const pgPool = (url: string, driver = pg) =>
  new driver.Pool({ connectionString: url, max: CONNECTIONS }).on("error", () => {});
const mysqlPool = (url: string) => mysql.createPool({ uri: url, connectionLimit: CONNECTIONS });

function withSql<H>(
  pool: H,
  query: (handle: H, text: string) => Promise<unknown>,
  lend: () => Promise<H & { release?(): void }>,
): Library<H> {
  const assignments = (changes: Changes) => Object.entries(changes).map(([name, it]) => `${name} = '${it}'`);
  return {
    pool,
    sql: query,
    balance: async (handle, id) =>
      ((await query(handle, `SELECT balance FROM accounts WHERE id = ${id}`)) as Changes[])[0]!.balance,
    change: (handle, id, changes) => query(handle, `UPDATE accounts SET ${assignments(changes)} WHERE id = ${id}`),
    async transaction(work) {
      const connection = await lend();
      return between((text) => query(connection, text), () => work(connection)).finally(() => connection.release?.());
    },
  };
}

async function between(query: Query, work: () => Promise<unknown>): Promise<void> {
  await query("BEGIN");
  try {
    await work();
    await query("COMMIT");
  } catch (error) {
    await query("ROLLBACK");
    throw error;
  }
}

function withPg(url: string, driver = pg): Library<pg.Pool | pg.PoolClient> {
  const pool = pgPool(url, driver);
  return withSql<pg.Pool | pg.PoolClient>(pool, async (it, text) => (await it.query(text)).rows, () => pool.connect());
}

function withMysql2(url: string): Library<mysql.Pool | mysql.PoolConnection> {
  const pool = mysqlPool(url);
  const query = async (it: mysql.Pool | mysql.PoolConnection, text: string) => (await it.query(text))[0];
  return withSql<mysql.Pool | mysql.PoolConnection>(pool, query, () => pool.getConnection());
}

function withSqlite(url: string): Library<DatabaseSync> {
  const database = new DatabaseSync(fileOf(url)!, { timeout: 60_000 });
  return withSql(database, async (it, text) => it.prepare(text).all(), async () => database);
}

function withKnex(url: string): Library<Knex> {
  const filename = fileOf(url);
  const pool = filename
    ? knex({ client: "better-sqlite3", connection: { filename }, useNullAsDefault: true })
    : knex({ client: isPostgres(url) ? "pg" : "mysql2", connection: url, pool: { min: 0, max: CONNECTIONS } });
  return {
    pool,
    sql: (it, text) => it.raw(text),
    balance: async (it, id) => (await it("accounts").where({ id }).first()).balance,
    change: (it, id, changes) => it("accounts").where({ id }).update(changes),
    transaction: (work) => pool.transaction(work),
  };
}

function withKysely(url: string): Library<Kysely<Tables>> {
  const dialect = isPostgres(url)
    ? new PostgresDialect({ pool: pgPool(url) })
    : fileOf(url)
      ? new SqliteDialect({ database: betterSqlite(fileOf(url)!) })
      : new MysqlDialect({ pool: mysqlPool(url).pool });
  const pool = new Kysely<Tables>({ dialect });
  return {
    pool,
    sql: (it, text) => kyselySql.raw(text).execute(it),
    balance: async (it, id) =>
      (await it.selectFrom("accounts").selectAll().where("id", "=", id).executeTakeFirstOrThrow()).balance,
    change: (it, id, changes) => it.updateTable("accounts").set(changes).where("id", "=", id).execute(),
    transaction: (work) => pool.transaction().execute(work),
  };
}

/** The models store the state in upper case. */
const [toDatabase, fromDatabase] = [(it: string) => it?.toUpperCase(), (it: string) => it?.toLowerCase()];
const stateType = { dataType: () => "varchar(10)", toDriver: toDatabase, fromDriver: fromDatabase };

function withDrizzleOnPg(url: string): Library<Omit<ReturnType<typeof drizzleOnPg>, "$client">> {
  const pool = drizzleOnPg(pgPool(url));
  const state = pgCore.customType<{ data: string; driverData: string }>(stateType);
  const model = pgCore.pgTable("accounts", { id: pgCore.integer(), balance: pgCore.integer(), state: state() });
  return {
    pool,
    model,
    sql: (it, text) => it.execute(drizzleSql.raw(text)),
    balance: async (it, id) => (await it.select().from(model).where(eq(model.id, id)))[0]!.balance,
    change: (it, id, changes) => it.update(model).set(changes).where(eq(model.id, id)),
    transaction: (work) => pool.transaction(work),
  };
}

function withDrizzleOnMysql(url: string): Library<Omit<ReturnType<typeof drizzleOnMysql>, "$client">> {
  const pool = drizzleOnMysql(mysqlPool(url));
  const state = mysqlCore.customType<{ data: string; driverData: string }>(stateType);
  const model = mysqlCore.mysqlTable("accounts", { id: mysqlCore.int(), balance: mysqlCore.int(), state: state() });
  return {
    pool,
    model,
    sql: (it, text) => it.execute(drizzleSql.raw(text)),
    balance: async (it, id) => (await it.select().from(model).where(eq(model.id, id)))[0]!.balance,
    change: (it, id, changes) => it.update(model).set(changes).where(eq(model.id, id)),
    transaction: (work) => pool.transaction(work),
  };
}

function withDrizzleOnSqlite(file: string): Library<Omit<ReturnType<typeof drizzleOnSqlite>, "$client">> {
  const pool = drizzleOnSqlite(betterSqlite(file));
  const state = sqliteCore.customType<{ data: string; driverData: string }>(stateType);
  const columns = { id: sqliteCore.integer(), balance: sqliteCore.integer(), state: state() };
  const model = sqliteCore.sqliteTable("accounts", columns);
  return {
    pool,
    model,
    sql: async (it, text) => it.run(text),
    balance: async (it, id) => (await it.select().from(model).where(eq(model.id, id)))[0]!.balance,
    change: (it, id, changes) => it.update(model).set(changes).where(eq(model.id, id)),
    transaction: (work) => between(async (text) => pool.run(text), () => work(pool)),
  };
}

async function withTypeOrm(url: string): Promise<Library<DataSource | EntityManager>> {
  const model = new EntitySchema<Tables["accounts"]>({
    name: "accounts",
    columns: {
      id: { type: "int", primary: true },
      balance: { type: "int" },
      state: { type: "varchar", transformer: { to: toDatabase, from: fromDatabase } },
    },
  });
  const type = isPostgres(url) ? "postgres" : "mysql";
  const [database, entities] = [fileOf(url), [model]];
  const pool = await new DataSource(
    database ? { type: "better-sqlite3", database, entities } : { type, url, poolSize: CONNECTIONS, entities },
  ).initialize();
  return {
    pool,
    model,
    sql: (it, text) => it.query(text),
    balance: async (it, id) => (await it.getRepository(model).findOneByOrFail({ id })).balance,
    change: (it, id, changes) => it.getRepository(model).update({ id }, changes),
    transaction: (work) => pool.transaction(work),
  };
}

export async function openLibrary(name: string, url: string): Promise<Library> {
  if (name === "pg") return withPg(url);
  if (name === "older-pg") return withPg(url, require("pg-older"));
  if (name === "mysql2") return withMysql2(url);
  if (name === "sqlite") return withSqlite(url);
  if (name === "knex") return withKnex(url);
  if (name === "kysely") return withKysely(url);
  if (name === "drizzle" && fileOf(url)) return withDrizzleOnSqlite(fileOf(url)!);
  if (name === "drizzle") return isPostgres(url) ? withDrizzleOnPg(url) : withDrizzleOnMysql(url);
  if (name === "typeorm") return withTypeOrm(url);
  // Prisma has a package of its own.
  return (await import(new URL("../../../examples/prisma/libraries.ts", import.meta.url).href))[name](url);
}
