// What only the guards for Node.js have, with MariaDB at MYSQL_URL. GuardScenariosIT has the common rules.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { fencedTransaction, fencedUpdate, InMemoryCluster, present, type FencedUpdate, type Handle } from "holdfast";
import { createPool } from "mysql2";
import mysql from "mysql2/promise";
import { TOKEN } from "./support.js";

const uri = process.env.MYSQL_URL!;
const pool = createPool({ uri, supportBigNumbers: true });
const query = async (sql: string) => (await pool.promise().query(sql))[0];
const locks = new InMemoryCluster().connect();
after(() => pool.promise().end());

await query("CREATE TABLE `o``dd` (id int PRIMARY KEY, `select` text, stock bigint, last_fencing_token bigint)");
await query("INSERT INTO `o``dd` (id, stock) VALUES (1, 5), (2, 5), (3, 5)");
const update = (handle: Handle, token: Parameters<typeof fencedUpdate>[1], it: FencedUpdate) =>
  fencedUpdate(handle, token, "o`dd", it);

test("a pool with callbacks writes exact numbers, and an object is one value", async () => {
  await update(pool, TOKEN, { set: { select: { stock: "?" } }, add: { stock: TOKEN }, where: { id: 1, select: null } });
  await assert.rejects(update(pool, TOKEN, { where: { select: { select: 1 } } }), { name: "RowMissing" });
  const expected = { select: '{"stock":"?"}', stock: String(TOKEN + 5n) };
  assert.deepEqual(await query("SELECT `select`, stock FROM `o``dd` WHERE id = 1"), [expected]);
});

test("an unchanged row counts as written, whatever the options of the connection are", async (context) => {
  const connection = await mysql.createConnection({ uri, flags: ["-FOUND_ROWS"], rowsAsArray: true, nestTables: true });
  context.after(() => connection.end());
  for (let i = 0; i < 2; i++) await update(connection, TOKEN, { set: { stock: 4 }, where: { id: 2 } });
  await assert.rejects(update(connection, TOKEN - 1n, { where: { id: 2 } }), { name: "StaleToken", newest: TOKEN });
});

test("a column that loses a large token is reported", async (context) => {
  const connection = await mysql.createConnection(uri);
  context.after(() => connection.end());
  await connection.query("SET sql_mode = ''");
  await query("CREATE TABLE ints (state char(4), last_fencing_token int) SELECT 'new' AS state");
  const write = fencedUpdate(connection, TOKEN, "ints", { set: { state: "paid" }, where: { state: "new" } });
  await assert.rejects(write, { name: "UsageError", mayHaveHappened: true, message: /stored 2147483647/ });
});

test("a lock lasts until the transaction ends, not until a savepoint or a later transaction does", async (context) => {
  const connection = await mysql.createConnection(uri);
  context.after(() => connection.end());
  await connection.query("SET autocommit = 0");
  await locks.withLock("stock", (held) => update(connection, held, { add: { stock: -1 }, where: { id: 3 } }));
  await connection.query("SAVEPOINT own");
  await connection.query("ROLLBACK TO own");
  assert.ok(await locks.get("stock"));
  await connection.beginTransaction(); // commits the open one
  assert.equal(await locks.get("stock"), null);
});

test("until holds a lock from the start of a transaction to its end", async (context) => {
  const until = await mysql.createConnection(uri);
  context.after(() => until.end());
  await assert.rejects(locks.lock("until", { until }), { name: "UsageError" });
  await until.beginTransaction();
  const held = await locks.lock("until", { until });
  assert.equal((await locks.lock("until", { until, waitMs: 0 })).token, held.token);
  await until.commit();
  assert.deepEqual([held.isHeld, await locks.get("until")], [false, null]);
});

test("a guard opens no snapshot, and refuses values from an old one", async (context) => {
  const connection = await mysql.createConnection(uri);
  context.after(() => connection.end());
  const write = (handle: Handle, token: bigint, id: number) =>
    fencedUpdate(handle, token, "snapshots", { set: { n: token }, where: { id } });
  await query("CREATE TABLE snapshots (id int PRIMARY KEY, n int, last_fencing_token bigint)");
  await query("INSERT INTO snapshots VALUES (1, 0, 1), (2, 0, 1), (3, 0, 1)");
  await connection.beginTransaction();
  await write(connection, 2n, 1);
  await write(pool, 3n, 2);
  await write(connection, 4n, 2);
  await write(pool, 5n, 3);
  assert.deepEqual((await connection.query("SELECT n FROM snapshots WHERE id = 3"))[0], [{ n: 5 }]);
  await write(pool, 6n, 3);
  await assert.rejects(write(connection, 7n, 3), { name: "StaleToken", message: /since the snapshot/ });
});

test("an old snapshot also prevents an addition, and new values if the server cannot check it", async (context) => {
  const connection = await mysql.createConnection(uri);
  context.after(() => connection.end());
  const core = (connection as unknown as { connection: { query(...values: unknown[]): unknown } }).connection;
  const send = core.query.bind(core);
  await query("CREATE TABLE old (id int PRIMARY KEY, n int, last_fencing_token bigint) SELECT 1 AS id, 0 AS n");
  let token = 0n;
  // Without "M!", the server behaves like MySQL, and without "snapshot_" like an older MariaDB.
  for (const [part, change] of [["", "add"], ["M!", "set"], ["snapshot_", "set"]] as const) {
    core.query = (it, ...rest) =>
      send(typeof it === "string" ? it : { ...it!, sql: (it as { sql: string }).sql.replaceAll(part, "") }, ...rest);
    const write = (handle: Handle) => fencedUpdate(handle, ++token, "old", { [change]: { n: 1 }, where: { id: 1 } });
    await connection.beginTransaction();
    await connection.query("SELECT n FROM old");
    await write(pool);
    await assert.rejects(write(connection), { name: "StaleToken", message: /since the snapshot/ });
    await connection.rollback();
    await write(connection);
  }
});

test("without a transaction, a concurrent write of the same holder is no old snapshot", async (context) => {
  const connection = await mysql.createConnection(uri);
  context.after(() => connection.end());
  const core = (connection as unknown as { connection: { query(...values: unknown[]): unknown } }).connection;
  const send = core.query.bind(core);
  await query("CREATE TABLE twice (id int PRIMARY KEY) SELECT 1 AS id, 0 AS n, 1 AS last_fencing_token");
  const write = (handle: Handle) => fencedUpdate(handle, 2n, "twice", { add: { n: 1 }, where: { id: 1 } });
  core.query = (it, ...rest) =>
    JSON.stringify(it).includes("snapshot_") ? write(pool).then(() => void send(it, ...rest)) : send(it, ...rest);
  await write(connection);
});

test("a token cannot be presented to MySQL", async () => {
  const refusal = { name: "InvalidArgument", message: /use fencedUpdate/ };
  await assert.rejects(
    fencedTransaction(pool, TOKEN, () => assert.fail(), { resource: "a" }),
    refusal,
  );
  await assert.rejects(present(pool.promise(), TOKEN, { resource: "a" }), refusal);
});
