// What the tests with PostgreSQL at DATABASE_URL share. Their locks are in memory.
import { randomUUID } from "node:crypto";
import { after } from "node:test";
import { fencedUpdate, InMemoryCluster, type Database, type Handle, type Held } from "holdfast";
import knex from "knex";
import pg from "pg";
import { DataSource } from "typeorm";

export const url = process.env.DATABASE_URL!;
export const cluster = new InMemoryCluster();
export const [locks, other] = [cluster.connect(), cluster.connect()];
export const database = new pg.Pool({ connectionString: url, allowExitOnIdle: true });
export const withKnex = knex({ client: "pg", connection: url, pool: { min: 0 } });
export const withTypeOrm = await new DataSource({ type: "postgres", url }).initialize();
await database.query("CREATE TABLE counters (id text PRIMARY KEY, n int DEFAULT 0, last_fencing_token bigint)");
after(() => Promise.all([withKnex.destroy(), withTypeOrm.destroy()]));

export async function newCounter(): Promise<string> {
  return (await database.query("INSERT INTO counters VALUES ($1) RETURNING id", [randomUUID()])).rows[0].id;
}

export const count = async (id: string) =>
  (await database.query("SELECT n FROM counters WHERE id = $1", [id])).rows[0].n;
export const increment = (id: string) => `UPDATE counters SET n = n + 1 WHERE id = '${id}'`;
export const add = (handle: Handle | Database, held: Held | bigint, id: string) =>
  fencedUpdate(handle, held, "counters", { add: { n: 1 }, where: { id } });

/** Runs work in the application's own transaction, on a connection that no guard has seen. */
export async function inTransaction(work: (client: pg.Client) => Promise<unknown>): Promise<void> {
  const client = new pg.Client(url);
  await client.connect();
  try {
    await client.query("BEGIN");
    await work(client);
    await client.query("COMMIT");
  } finally {
    await client.end();
  }
}
