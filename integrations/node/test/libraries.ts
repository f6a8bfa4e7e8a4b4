// Each database library that the guards know, used as an application would use it.
import { sql as drizzleSql } from "drizzle-orm";
import { drizzle as drizzleOnMysql } from "drizzle-orm/mysql2";
import { drizzle as drizzleOnPg } from "drizzle-orm/node-postgres";
import type { Handle } from "holdfast";
import knex, { type Knex } from "knex";
import mysql from "mysql2/promise";
import pg from "pg";
import { DataSource, type EntityManager } from "typeorm";

type Rows = Record<string, unknown>[];

/** A pool. `H` is the type of its handle and of the handles of its transactions. */
export interface Library<H extends Handle = Handle> {
  pool: H;
  /** Returns the rows of a `SELECT`. */
  query(handle: H, text: string): Promise<Rows>;
  /** Commits after the work, or rolls back after an error. Inside a transaction, it is a savepoint. */
  transaction(handle: H, work: (inner: H) => Promise<unknown>): Promise<unknown>;
  close(): Promise<unknown>;
}

const CONNECTIONS = 8;
const isPostgres = (url: string) => url.startsWith("postgres");
const pgPool = (url: string) => new pg.Pool({ connectionString: url, max: CONNECTIONS }).on("error", () => {});
const mysqlPool = (url: string) => mysql.createPool({ uri: url, connectionLimit: CONNECTIONS });

async function between(query: (text: string) => Promise<unknown>, isNested: boolean, work: () => Promise<unknown>) {
  await query(isNested ? "SAVEPOINT own" : "BEGIN");
  try {
    await work();
    await query(isNested ? "RELEASE SAVEPOINT own" : "COMMIT");
  } catch (error) {
    await query(isNested ? "ROLLBACK TO SAVEPOINT own" : "ROLLBACK");
    throw error;
  }
}

function withPg(url: string): Library<pg.Pool | pg.PoolClient> {
  const pool = pgPool(url);
  return {
    pool,
    query: async (handle, text) => (await handle.query(text)).rows,
    async transaction(handle, work) {
      const client = handle instanceof pg.Pool ? await pool.connect() : handle;
      const query = (text: string) => client.query(text);
      return between(query, client === handle, () => work(client)).finally(() => client === handle || client.release());
    },
    close: () => pool.end(),
  };
}

function withMysql2(url: string): Library<mysql.Pool | mysql.PoolConnection> {
  const pool = mysqlPool(url);
  return {
    pool,
    query: async (handle, text) => (await handle.query(text))[0] as Rows,
    async transaction(handle, work) {
      const own = handle === pool ? await pool.getConnection() : (handle as mysql.PoolConnection);
      const query = (text: string) => own.query(text);
      return between(query, own === handle, () => work(own)).finally(() => own === handle || own.release());
    },
    close: () => pool.end(),
  };
}

function withKnex(url: string): Library<Knex> {
  const pool = knex({ client: isPostgres(url) ? "pg" : "mysql2", connection: url, pool: { min: 0, max: CONNECTIONS } });
  return {
    pool,
    query: (handle, text) => handle.raw(text).then((it) => (isPostgres(url) ? it.rows : it[0])),
    transaction: (handle, work) => handle.transaction(work),
    close: () => pool.destroy(),
  };
}

function withDrizzleOnPg(url: string): Library<Omit<ReturnType<typeof drizzleOnPg>, "$client">> {
  const pool = drizzleOnPg(pgPool(url));
  return {
    pool,
    query: async (handle, text) => (await handle.execute(drizzleSql.raw(text))).rows,
    transaction: (handle, work) => handle.transaction(work),
    close: () => pool.$client.end(),
  };
}

function withDrizzleOnMysql(url: string): Library<Omit<ReturnType<typeof drizzleOnMysql>, "$client">> {
  const pool = drizzleOnMysql(mysqlPool(url));
  return {
    pool,
    query: async (handle, text) => (await handle.execute(drizzleSql.raw(text)))[0] as unknown as Rows,
    transaction: (handle, work) => handle.transaction(work),
    close: () => pool.$client.end(),
  };
}

async function withTypeOrm(url: string): Promise<Library<DataSource | EntityManager>> {
  const type = isPostgres(url) ? "postgres" : "mysql";
  const pool = await new DataSource({ type, url, poolSize: CONNECTIONS }).initialize();
  return {
    pool,
    query: (handle, text) => handle.query(text),
    transaction: (handle, work) => handle.transaction(work),
    close: () => pool.destroy(),
  };
}

export async function openLibrary(name: string, url: string): Promise<Library> {
  if (name === "pg") return withPg(url);
  if (name === "mysql2") return withMysql2(url);
  if (name === "knex") return withKnex(url);
  if (name === "drizzle") return isPostgres(url) ? withDrizzleOnPg(url) : withDrizzleOnMysql(url);
  if (name === "typeorm") return withTypeOrm(url);
  throw new Error(`unknown library ${name}`);
}
