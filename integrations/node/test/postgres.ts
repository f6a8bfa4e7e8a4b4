// What the tests with PostgreSQL at DATABASE_URL share. Their locks are in memory.
import { randomUUID } from "node:crypto";
import { after } from "node:test";
import { InMemoryCluster, overwrite, type Database, type Handle, type Held, type Transaction } from "holdfast";
import knex from "knex";
import pg from "pg";

export const url = process.env.DATABASE_URL!;
export const cluster = new InMemoryCluster();
export const [locks, other] = [cluster.connect(), cluster.connect()];
export const database = new pg.Pool({ connectionString: url, allowExitOnIdle: true });
export const withKnex = knex({ client: "pg", connection: url, pool: { min: 0 } });
await database.query(
  "CREATE TABLE counters (id text PRIMARY KEY, n int DEFAULT 0, data jsonb, tags text[], last_fencing_token bigint)",
);
after(() => withKnex.destroy());

export async function newCounter(): Promise<string> {
  return (await database.query("INSERT INTO counters VALUES ($1) RETURNING id", [randomUUID()])).rows[0].id;
}

export const count = async (id: string) =>
  (await database.query("SELECT n FROM counters WHERE id = $1", [id])).rows[0].n;
export const increment = (id: string) => `UPDATE counters SET n = n + 1 WHERE id = '${id}'`;
export const add = (handle: Handle | Database, held: Held | bigint, id: string) =>
  overwrite(handle, held, "counters", { add: { n: 1 }, where: { id } });

/** The transaction of a library that the guards do not know. */
export interface OwnTransaction extends Transaction {
  end(sql: "COMMIT" | "ROLLBACK"): Promise<void>;
}

/** Runs work in such a transaction, and commits unless the work has ended it. */
export async function inTransaction<T>(work: (transaction: OwnTransaction) => Promise<T>): Promise<T> {
  const client = await database.connect();
  const checks: (() => void)[] = [];
  let callbacks: (() => void)[] | undefined = [];
  const transaction: OwnTransaction = {
    dialect: "postgresql",
    execute: (sql, values) => client.query(sql, values) as ReturnType<Transaction["execute"]>,
    onEnd: (callback) => (callbacks ? callbacks.push(callback) : callback()),
    beforeCommit: (check) => checks.push(check),
    async end(sql) {
      if (!callbacks) return;
      if (sql === "COMMIT") checks.forEach((check) => check());
      await client.query(sql);
      callbacks.forEach((callback) => callback());
      callbacks = undefined;
    },
  };
  try {
    await client.query("BEGIN");
    const result = await work(transaction);
    await transaction.end("COMMIT");
    return result;
  } finally {
    await transaction.end("ROLLBACK");
    client.release();
  }
}
