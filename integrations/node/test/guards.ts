// The forms of the guards that only Node.js has. The rules of all languages are in GuardsIT.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { DatabaseSync } from "node:sqlite";
import { test } from "node:test";
import { sql } from "drizzle-orm";
import { drizzle } from "drizzle-orm/node-postgres";
import { claim, fencedTransaction, overwrite, present, type Database, type TransactionSource } from "holdfast";
import { CamelCasePlugin, Kysely, PostgresDialect, sql as kyselySql } from "kysely";
import pg from "pg";
import { add, cluster, count, database, inTransaction, increment, locks, newCounter } from "./postgres.js";
import { url, withKnex } from "./postgres.js";
import { TOKEN } from "./support.js";

async function readAndWrite(client: Database, id: string): Promise<void> {
  const { rows } = await client.query("SELECT n FROM counters WHERE id = $1", [id]);
  await client.query("UPDATE counters SET n = $1 WHERE id = $2", [(rows[0] as { n: number }).n + 1, id]);
}

test("nested calls take turns, and the commit waits for one that the work has not awaited", async () => {
  const id = await newCounter();
  const call = () => locks.transaction(id, database, (client) => readAndWrite(client, id));
  await locks.transaction(id, database, async () => {
    await Promise.all([call(), call(), locks.transaction(id, database, () => Promise.all([call(), call()]))]);
    void call();
  });
  assert.equal(await count(id), 5);
});

test("a nested call does not run after the failure of another one, which can have ended the transaction", async () => {
  const id = await newCounter();
  // MariaDB does the same after a deadlock. Each later statement then commits itself.
  const fail = (client: Database) => client.query("ROLLBACK", []).then(() => Promise.reject(new RangeError()));
  const calls = [fail, (client: Database) => readAndWrite(client, id)];
  const all = () => Promise.all(calls.map((it) => locks.transaction(id, database, it)));
  await assert.rejects(locks.transaction(id, database, all), RangeError);
  assert.equal(await count(id), 0);
});

test("calls on one connection take turns, so a rollback undoes only its own work", async (context) => {
  const [first, second, client] = [await newCounter(), await newCounter(), new pg.Client(url)];
  await client.connect();
  context.after(() => client.end());
  await Promise.allSettled([
    locks.transaction(first, client, (it) => readAndWrite(it, first).then(() => Promise.reject(new RangeError()))),
    locks.transaction(second, client, (it) => readAndWrite(it, second)),
  ]);
  assert.deepEqual([await count(first), await count(second)], [0, 1]);
});

test("the work gets the transaction type of its library, and a query that it returns is run", async () => {
  const id = await newCounter();
  await locks.transaction(id, withKnex, (trx) => trx("counters").where({ id }).increment("n"));
  await locks.transaction(id, drizzle(database), (tx) => tx.execute(increment(id)));
  const source: TransactionSource = { beginTransaction: inTransaction };
  await locks.transaction(id, source, (it) => it.execute(increment(id), []));
  assert.equal(await count(id), 3);
});

test("a work that rolls back fails, although knex reports no error for that", async () => {
  const id = await newCounter();
  const rollBack = (end: () => void) =>
    locks.transaction(id, withKnex, async (trx) => {
      await trx.raw(increment(id));
      await trx.rollback();
      end();
    });
  await assert.rejects(rollBack(assert.fail), { name: "AssertionError" });
  await assert.rejects(
    rollBack(() => {}),
    /^UsageError.*failed or ended/,
  );
  assert.equal(await count(id), 0);
});

test("a claim works with a library that renames the columns of each result", async () => {
  const id = await newCounter();
  const kysely = new Kysely({ dialect: new PostgresDialect({ pool: database }), plugins: [new CamelCasePlugin()] });
  const row = await claim(kysely, TOKEN, "counters", { where: { id } });
  assert.deepEqual(row, { id, n: 0, data: null, tags: null, lastFencingToken: String(TOKEN) });
});

test("a claim returns the numbers that pg returns, also if the row comes as JSON, as with Prisma 8", async () => {
  await database.query(`CREATE DOMAIN price AS numeric;
    CREATE TABLE "Sums" (id int, "Big" bigint, round numeric, long price, ids bigint[], ratio float8, data jsonb,
      last_fencing_token bigint);
    INSERT INTO "Sums" VALUES (1, -9007199254740993, 100.50, 12345678901234567.89, '{9007199254740993}', 6.022e23,
      '{"share": 0.5}')`);
  const raw = { sql: ([text]: string[]) => ({ returnsRow: () => ({ build: () => text }) }) };
  const query = async (text: string) => (await database.query(text)).rows;
  const prisma = { orm: {}, raw, query, transaction() {} };
  const row = await claim(prisma, 2n ** 60n + 1n, "Sums", { where: { id: 1 } });
  assert.deepEqual([row], await query('SELECT * FROM "Sums"'));
});

test("a known loss prevents the commit, and a shared lock is refused", async () => {
  const id = await newCounter();
  const lose = (client: Database) => readAndWrite(client, id).then(() => cluster.expire(id));
  await assert.rejects(locks.transaction(id, database, lose), /no longer held/);
  await assert.rejects(locks.transaction(id, database, { shared: true } as object, lose), /unknown option shared/);
  assert.equal(await count(id), 0);
});

test("a broken connection fails the transaction, not the process", async () => {
  const kill = (client: Database) => client.query("SELECT pg_terminate_backend(pg_backend_pid())");
  await assert.rejects(locks.transaction(randomUUID(), database, kill), /terminat/);
});

test("arrays and objects get the type of their column, and a text stays a text", async () => {
  for (const handle of [database, withKnex, drizzle(database)]) {
    const id = `'\\?$1 é ${await newCounter()}`;
    await database.query("INSERT INTO counters VALUES ($1)", [id]);
    await overwrite(handle, TOKEN, "counters", { set: { data: [], tags: ["a'", "?"] }, where: { id } });
    const { data, tags } = await claim(handle, TOKEN, "counters", { where: { id, "n <": 1, "data !=": null } });
    assert.deepEqual([data, tags], [[], ["a'", "?"]]);
  }
});

test("an expression of SQL is refused instead of being stored as NULL or as JSON", async () => {
  const id = await newCounter();
  for (const n of [() => "n + 1", sql`n + 1`, withKnex.raw("n + 1"), kyselySql`n + 1`]) {
    const write = overwrite(database, TOKEN, "counters", { set: { n }, where: { id } });
    await assert.rejects(write, /^InvalidArgument.*value of n is a function or an expression/);
  }
  assert.equal(await count(id), 0);
});

test("an interval of pg and an array of bigint keep their values", async () => {
  await database.query("CREATE TABLE rentals (id int, span interval, ids bigint[], last_fencing_token bigint)");
  const { span } = (await database.query("SELECT interval '1 hour 30 minutes' AS span")).rows[0];
  for (const [id, handle] of [database, withKnex, drizzle(database)].entries()) {
    await database.query("INSERT INTO rentals VALUES ($1)", [id]);
    await overwrite(handle, TOKEN, "rentals", { set: { span, ids: [2n ** 60n + 1n] }, where: { id } });
    const { rows } = await database.query("SELECT span::text, ids FROM rentals WHERE id = $1", [id]);
    assert.deepEqual(rows, [{ span: "01:30:00", ids: [String(2n ** 60n + 1n)] }]);
  }
});

test("outside of PostgreSQL too, an object that stands for a text, such as a decimal, gets no quotes", async () => {
  using sqlite = new DatabaseSync(":memory:");
  sqlite.exec("CREATE TABLE t (id, price decimal, data, last_fencing_token); INSERT INTO t (id) VALUES (1)");
  await overwrite(sqlite, TOKEN, "t", { set: { price: { toJSON: () => "12.5" }, data: ["a"] }, where: { id: 1 } });
  const { price, data } = await claim(sqlite, TOKEN, "t", { where: { id: 1 } });
  assert.deepEqual([price, data], [12.5, '["a"]']);
});

test("a fenced transaction is a savepoint in an open one, and the option commit says which is expected", async () => {
  const [id, resource] = [await newCounter(), randomUUID()];
  await withKnex.transaction(async (trx) => {
    const fenced = (commit?: boolean, end = () => {}) =>
      fencedTransaction(trx, TOKEN, (it) => it.raw(increment(id)).then(end), { resource, commit });
    await assert.rejects(fenced(true), /^UsageError.*open transaction/);
    await assert.rejects(fenced(false, assert.fail));
    await fenced();
    await present(trx, TOKEN, { resource });
    await assert.rejects(present(trx, TOKEN, { resource, once: true }), { name: "StaleToken", newest: TOKEN });
  });
  const joining = fencedTransaction(database, TOKEN, () => {}, { resource, commit: false });
  await assert.rejects(joining, /not in a transaction/);
  await assert.rejects(present(database, TOKEN, { resource }), /not in a transaction/);
  assert.equal(await count(id), 1);
});

test("a wrapper of a pool can write a row, but not run a transaction", async () => {
  const id = await newCounter();
  const wrapper = { query: (sql: string, values?: unknown[]) => database.query(sql, values) };
  await add(wrapper, TOKEN, id);
  await assert.rejects(locks.transaction(id, wrapper as pg.Pool, assert.fail as () => void), /Other libraries/);
  assert.equal(await count(id), 1);
});

test("tokens in a text column are compared as numbers, and a column that loses a token is reported", async () => {
  await database.query("CREATE TABLE columns AS SELECT 1 AS id, NULL::text AS as_text, NULL::float4 AS small");
  const take = (token: bigint, column: string) => claim(database, token, "columns", { where: { id: 1 }, column });
  await take(9n, "as_text").then(() => take(10n, "as_text"));
  await assert.rejects(take(9n, "as_text"), { name: "StaleToken", newest: 10n });
  await assert.rejects(take(3_000_000_001n, "small"), /UsageError.*BIGINT/);
});
