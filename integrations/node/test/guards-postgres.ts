// What only the guards for Node.js have, with PostgreSQL at DATABASE_URL. GuardScenariosIT has the common rules.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { drizzle } from "drizzle-orm/node-postgres";
import { fencedTransaction, fencedUpdate, LockLost, present, StaleToken } from "holdfast";
import type { Database, FencedUpdate, Handle, Held, Transaction } from "holdfast";
import type { Knex } from "knex";
import pg from "pg";
import type { EntityManager } from "typeorm";
import { add, cluster, count, database, increment, inTransaction, locks, newCounter, other } from "./postgres.js";
import { url, withKnex, withTypeOrm } from "./postgres.js";
import { TOKEN, ttlMs, until, warningsOf } from "./support.js";

test("a fenced update accepts the first and an equal token, and refuses an older one", async () => {
  await database.query(`CREATE TABLE "o""dd" (id int, "select" text, stock int, last_fencing_token bigint);
    INSERT INTO "o""dd" (id, stock) VALUES (1, 5), (2, 7), (3, 7)`);
  const update = (token: bigint, it: Partial<FencedUpdate>) =>
    fencedUpdate(database, token, 'public.o"dd', { where: { id: 1 }, ...it });
  await update(TOKEN, { set: { select: "'; --" }, where: { id: 1, select: null } });
  await update(TOKEN, { add: { stock: -1 } });
  await assert.rejects(update(TOKEN, { add: { stock: -1 }, once: true }), /^StaleToken.*written already/);
  await assert.rejects(update(TOKEN - 1n, { set: { select: "late" } }), { name: "StaleToken" });
  await assert.rejects(update(TOKEN, { where: { id: 4 } }), { name: "RowMissing" });
  await assert.rejects(update(TOKEN, { where: { stock: 7 } }), { name: "UsageError" });
  assert.equal((await database.query(`SELECT 1 FROM "o""dd" WHERE last_fencing_token IS NULL`)).rowCount, 2);
  await assert.rejects(update(TOKEN, { where: { id: undefined } }), { name: "InvalidArgument" });
  await assert.rejects(fencedUpdate(database, TOKEN, Object as never, { where: { id: 1 } }), /name of a table/);
  const { rows } = await database.query(`SELECT * FROM "o""dd" WHERE id = 1`);
  assert.deepEqual(rows, [{ id: 1, select: "'; --", stock: 4, last_fencing_token: String(TOKEN) }]);
});

test("a fenced transaction commits unless its token is stale or its work fails", async () => {
  await database.query("CREATE TABLE payments (id int PRIMARY KEY)");
  await using held = await other.lock(randomUUID(), { ttlMs });
  const insert = (by: Held | bigint, id: number, more = "SELECT 1") =>
    fencedTransaction(
      database,
      by,
      async (sql) => {
        await sql.query("INSERT INTO payments VALUES ($1)", [id]);
        await sql.query(more).catch(() => {});
      },
      by === held ? {} : { resource: held.name },
    );
  await insert(held, 1);
  await assert.rejects(insert(held.token - 1n, 2), { name: "StaleToken" });
  await assert.rejects(insert(held, 1), /duplicate key/);
  await assert.rejects(insert(held, 3, "SELECT 1 / 0"), /rolled back/);
  await assert.rejects(insert(held, 4, "ROLLBACK"), /has ended the transaction/);
  assert.deepEqual((await database.query("SELECT id FROM payments")).rows, [{ id: 1 }]);
});

test("the option commit says who commits, and a handle that does not fit it is refused", async () => {
  const resource = await newCounter();
  const run = (handle: Handle, commit: boolean) =>
    fencedTransaction(handle, TOKEN, (sql) => add(sql as Handle, TOKEN, resource), { resource, commit });
  const connection = await database.connect();
  for (const handle of [database, connection, withKnex, withTypeOrm, drizzle(database)]) {
    await assert.rejects(run(handle, false), /^UsageError.*needs an open transaction/);
    await run(handle, true);
  }
  connection.release();
  await assert.rejects(run(database, "no" as never), { name: "InvalidArgument" });
  await withKnex.transaction((trx) => assert.rejects(run(trx, true), /^UsageError.*would also commit/));
  await inTransaction(async (client) => {
    await assert.rejects(run(client, true), /^UsageError.*would also commit/);
    await run(client, false);
    assert.equal(await count(resource), 5);
  });
  assert.equal(await count(resource), 6);
});

test("tokens in a text column are compared as numbers", async () => {
  await database.query("CREATE TABLE texts (id int, last_fencing_token text); INSERT INTO texts VALUES (1, '10')");
  await assert.rejects(fencedUpdate(database, 9n, "texts", { where: { id: 1 } }), { name: "StaleToken" });
  await fencedUpdate(database, 100n, "texts", { where: { id: 1 } });
});

test("a broken connection fails the transaction, not the process", async () => {
  const transaction = fencedTransaction(
    database,
    TOKEN,
    async (sql) => {
      const ended = new Promise((end) => sql.once("end", () => end(null)));
      const { rows } = await sql.query("SELECT pg_backend_pid() AS pid");
      await database.query("SELECT pg_terminate_backend($1)", [rows[0].pid]);
      await ended;
    },
    { resource: "broken" },
  );
  await assert.rejects(transaction, /not queryable/);
});

test("fenced transactions on one connection can nest, but not overlap", async () => {
  const connection = await database.connect();
  const run = (work = async () => {}) => fencedTransaction(connection, TOKEN, work, { resource: "one" });
  try {
    await Promise.all([run(), assert.rejects(run(), { name: "UsageError" })]);
    await run(async () => {
      await run(() => run());
      await run();
    });
    await run();
  } finally {
    connection.release();
  }
});

test("a column that loses a large token is reported", async () => {
  await database.query("CREATE TABLE reals (id int, last_fencing_token real); INSERT INTO reals VALUES (1)");
  const update = fencedUpdate(database, TOKEN, "reals", { where: { id: 1 } });
  await assert.rejects(update, { name: "UsageError", mayHaveHappened: true, message: /BIGINT/ });
});

test("a wrapper of a pool can update, and an object with other results is refused before the write", async () => {
  const id = await newCounter();
  const wrapper: Database = { query: (text, values) => database.query(text, values) };
  const onlyRows = { query: async (text: string, values: unknown[]) => (await database.query(text, values)).rows };
  assert.deepEqual(await warningsOf(() => locks.withLock(id, (held) => add(wrapper, held, id))), []);
  for (const unknown of [onlyRows, {}, url, undefined, Promise.resolve(database)]) {
    await assert.rejects(add(unknown as Handle, TOKEN, id), { name: "InvalidArgument" });
  }
  await assert.rejects(
    fencedTransaction(wrapper as Handle, TOKEN, () => assert.fail(), { resource: id }),
    /pass the Pool or Client/,
  );
  assert.equal(await count(id), 1);
});

test("an update uses the query of an object that only looks like a pool", async () => {
  const id = await newCounter();
  const stub = { totalCount: 0, connect() {}, query: database.query.bind(database) };
  await add(stub, TOKEN, id);
  assert.equal(await count(id), 1);
});

test("a wrapper in an open transaction is refused before the write", async () => {
  const id = await newCounter();
  await inTransaction(async (client) => {
    const wrapper: Database = { query: (text, values) => client.query(text, values) };
    await assert.rejects(locks.withLock(id, (held) => add(wrapper, held, id)), /^UsageError.*cannot see the end/);
  });
  assert.equal(await count(id), 0);
});

test("the error for a hold that has ended is a StaleToken and a LockLost", async () => {
  const id = await newCounter();
  const held = await locks.lock(id);
  const error = await fencedTransaction(database, held, async (sql) => {
    await sql.query(increment(id));
    cluster.expire(id);
  }).catch((it) => it);
  assert.ok(error instanceof StaleToken && error instanceof LockLost);
  assert.deepEqual(
    [error.reason, error.mayHaveHappened, error.token, "newest" in error],
    ["LOST", false, held.token, false],
  );
  assert.doesNotThrow(() => JSON.stringify(error));
  const stale = await add(database, TOKEN, id).then(() => add(database, 1n, id).catch((it) => it));
  assert.deepEqual([stale instanceof LockLost, await count(id)], [false, 1]);
});

test("a write that has waited for a connection checks its hold again", async () => {
  const [id, small] = [await newCounter(), new pg.Pool({ connectionString: url, max: 1 })];
  const [held, only] = [await locks.lock(id), await small.connect()];
  const write = add(small, held, id);
  cluster.expire(id);
  only.release();
  await assert.rejects(write, LockLost);
  await small.end();
});

test("the work gets the transaction type of its library", async () => {
  const options = { resource: await newCounter() };
  const statement = increment(options.resource);
  await fencedTransaction(database, TOKEN, (sql: pg.PoolClient) => sql.query(statement), options);
  await fencedTransaction(database, TOKEN, (sql) => drizzle(sql).execute(statement), options);
  await fencedTransaction(withKnex, TOKEN, (sql: Knex.Transaction) => sql.raw(statement), options);
  await fencedTransaction(withTypeOrm, TOKEN, (sql: EntityManager) => sql.query(statement), options);
  const runner = withTypeOrm.createQueryRunner();
  await fencedTransaction(runner, TOKEN, (sql: EntityManager) => sql.query(statement), options);
  await runner.release();
  const undone = fencedTransaction(
    drizzle(database),
    TOKEN,
    (sql) => sql.execute(statement).then(sql.rollback),
    options,
  );
  await assert.rejects(undone, /Rollback/);
  assert.equal(await count(options.resource), 5);
});

test("a transaction that the work begins is a savepoint", async () => {
  const id = await newCounter();
  async function work(sql: pg.PoolClient) {
    await drizzle(sql).transaction((it) => it.execute(increment(id)));
    await assert.rejects(drizzle(sql).transaction((it) => it.execute(increment(id)).then(it.rollback)));
    await sql.query(increment(id));
  }
  await assert.rejects(
    fencedTransaction(database, TOKEN, (sql) => work(sql).then(() => assert.fail()), { resource: id }),
  );
  assert.equal(await count(id), 0);
  await fencedTransaction(database, TOKEN, work, { resource: id });
  assert.equal(await count(id), 2);
});

test("a transaction that has ended is refused", async () => {
  const id = await newCounter();
  const ofKnex = await withKnex.transaction();
  await ofKnex.commit();
  for (const ended of [ofKnex, await withTypeOrm.transaction(async (it) => it)]) {
    await assert.rejects(add(ended, TOKEN, id), { name: "UsageError" });
  }
});

test("present needs an open transaction, and keeps the lock until its end", async () => {
  const id = await newCounter();
  const connection = await database.connect();
  for (const handle of [database, connection, withKnex, withTypeOrm, drizzle(database)]) {
    await assert.rejects(present(handle, TOKEN, { resource: id }), /^InvalidArgument.*not in a transaction/);
  }
  connection.release();
  await inTransaction(async (client) => {
    await locks.withLock(id, (held) => present(client, held));
    assert.ok(await other.get(id));
    await present(client, TOKEN, { resource: id });
    await assert.rejects(present(client, 1n, { resource: id }), { name: "StaleToken", token: 1n, newest: TOKEN });
  });
  assert.equal(await other.get(id), null);
});

test("another library takes part through the interface Transaction", async () => {
  const [id, ends, checks] = [await newCounter(), [] as (() => void)[], [] as (() => void)[]];
  await inTransaction(async (client) => {
    const own: Transaction = {
      dialect: "postgresql",
      execute: (sql, values) =>
        client.query(sql, values).then(({ rows, rowCount }) => ({ rows, rowCount: rowCount ?? 0 })),
      onEnd: (callback) => ends.push(callback),
      beforeCommit: (check) => checks.push(check),
    };
    const older = { ...own, beforeCommit: undefined } as unknown as Transaction;
    await assert.rejects(locks.lock(id, { until: older }), { name: "InvalidArgument", message: /beforeCommit/ });
    await locks.withLock(id, (held) => fencedTransaction(own, held, (sql) => add(sql, held, id)));
  });
  assert.ok(await other.get(id));
  checks[0]!();
  ends.forEach((it) => it());
  assert.deepEqual([await other.get(id), await count(id)], [null, 1]);
});

test("a lock that waits for the commit has ended for the program, but is renewed", async () => {
  const [id, own] = [await newCounter(), cluster.connect()];
  await inTransaction(async (client) => {
    const held = await own.lock(id, { ttlMs: 6000 });
    await add(client, held, id);
    await held.release();
    await own.close();
    assert.deepEqual([held.isHeld, held.signal.aborted], [false, true]);
    let least = Infinity;
    await until(async () => {
      const { remainingMs } = (await other.get(id))!.holders[0]!;
      return remainingMs > (least = Math.min(least, remainingMs));
    });
  });
  assert.equal(await other.get(id), null);
});

test("a broken connection frees a lock that waits for its commit", async () => {
  const [id, client] = [await newCounter(), new pg.Client(url)];
  await client.connect();
  await client.query("BEGIN");
  await locks.withLock(id, { ttlMs }, (held) => add(client, held, id));
  assert.ok(await other.get(id));
  await client.end();
  await until(async () => (await other.get(id)) === null);
});

test("concurrent transactions wait for each other's commit without a warning", async () => {
  const id = await newCounter();
  async function request(client: pg.Client) {
    await locks.withLock(id, { ttlMs }, async (held) => {
      const { rows } = await client.query("SELECT n FROM counters WHERE id = $1", [id]);
      await fencedUpdate(client, held, "counters", { set: { n: rows[0].n + 1 }, where: { id } });
    });
    await sleep(20); // the application has more to do before its commit
  }
  assert.deepEqual(await warningsOf(() => Promise.all(Array.from({ length: 6 }, () => inTransaction(request)))), []);
  assert.equal(await count(id), 6);
});

test("calls that begin together, each in its own transaction, wait for the commit before them", async () => {
  const [id, pool] = [await newCounter(), new pg.Pool({ connectionString: url })];
  const clients = await Promise.all([1, 2, 3].map(() => pool.connect()));
  await Promise.all(clients.map((it) => it.query("BEGIN")));
  const seen: unknown[] = [];
  const request = async (client: pg.PoolClient) => {
    await locks.withLock(id, { ttlMs }, async (held) => [seen.push(await count(id)), await add(client, held, id)]);
    await client.query("SELECT pg_sleep(0.05); COMMIT").finally(() => client.release());
  };
  await Promise.all(clients.map(request)).finally(() => pool.end());
  assert.deepEqual(seen, [0, 1, 2]);
});

test("a transaction with options inside a fenced one is refused before it can commit", async () => {
  const resource = await newCounter();
  const work = async (sql: pg.PoolClient) => {
    await sql.query(increment(resource));
    await drizzle(sql).transaction(async () => {}, { isolationLevel: "read committed" });
  };
  await assert.rejects(fencedTransaction(database, TOKEN, work, { resource }));
  assert.equal(await count(resource), 0);
});

test("an update goes through the changed query of a pool, and finds the transaction behind it", async () => {
  const [pool, changed] = [new pg.Pool({ connectionString: url }), new pg.Pool({ connectionString: url })];
  const client = await pool.connect();
  const query = client.query.bind(client);
  const proxy = new Proxy(pool, { get: (it, name) => (name === "query" ? query : Reflect.get(it, name)) });
  const id = await newCounter();
  await client.query("BEGIN");
  for (const it of [proxy, Object.assign(changed, { query })]) {
    await assert.rejects(locks.withLock(id, { ttlMs }, (held) => add(it, held, id)), /cannot see the end/);
  }
  await client.query("ROLLBACK").finally(() => client.release());
  await Promise.all([pool.end(), changed.end()]);
  assert.equal(await count(id), 0);
});
