// The forms in which programs use locks and guards, with a cluster and PostgreSQL. ClientScenariosIT runs this.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { inspect } from "node:util";
import { connect, fencedTransaction, fencedUpdate, type FencedUpdate, type Held } from "holdfast";
import { buildSync } from "esbuild";
import pg from "pg";

const ttlMs = 600_000; // a lock that is free afterwards was released
const TOKEN = 2n ** 60n + 1n; // not exact as a number
const client = () => connect([], { timeoutMs: 60_000 });
const other = client();
const database = new pg.Pool({ connectionString: process.env.DATABASE_URL, allowExitOnIdle: true });

async function block(held: Held): Promise<string> {
  await using own = held;
  return inspect(own);
}

test("a grant has one block, and does not show its owner", async () => {
  const held = await client().lock(randomUUID(), { ttlMs });
  assert.doesNotMatch(await block(held), /owner|request/);
  await assert.rejects(block(held), { name: "UsageError", message: /withLock/ });
});

test("close reports the loss and leaves the release to the work", async () => {
  const [locks, name, losses] = [client(), randomUUID(), [] as string[]];
  await locks.withLock(`${name}/released`, undefined!, (held) => held.onLost((loss) => losses.push(loss.message)));
  const plain = await locks.lock(`${name}/plain`, { ttlMs });
  await assert.rejects(async () => {
    await using held = await locks.lock(name, { ttlMs });
    held.onLost((loss) => losses.push(loss.message));
    await locks.close();
    assert.deepEqual([await other.check(plain.name, plain.token), await other.check(name, held.token)], [true, true]);
  }, /^LockLost/);
  assert.deepEqual(losses, [`${name} is no longer held: the client was closed`]);
  assert.equal(await other.get(name), null);
  await assert.rejects(block(plain), { name: "LockLost" });
  await assert.rejects(plain.release(), { name: "LockLost" });
  assert.equal(await other.get(plain.name), null);
});

test("tryWithLock runs its work only with the lock, and passes on the errors of the work", async () => {
  const name = randomUUID();
  const inner = () => other.tryWithLock(name, () => assert.fail("the work runs"));
  assert.deepEqual(await other.tryWithLock(name, { ttlMs }, inner), { value: null });
  const refused = () => other.lock(name, { waitMs: 0 });
  await assert.rejects(other.tryWithLock(name, { ttlMs }, refused), { name: "NotAcquired" });
  assert.equal(await other.get(name), null);
});

test("tryLock shows the right form, also if it gives null", async () => {
  const [name, warnings] = [randomUUID(), [] as Error[]];
  process.on("warning", (it) => warnings.push(it));
  assert.equal(await other.withLock(name, { ttlMs }, () => other.tryLock(name)), null);
  assert.match(String(warnings), /tryWithLock/);
});

test("work that returns a generator is refused", async () => {
  const name = randomUUID();
  function* rows() {
    yield 1;
  }
  async function* later() {
    yield 1;
  }
  for (const work of [rows, later, async () => later()] as (() => unknown)[]) {
    await assert.rejects(other.withLock(name, { ttlMs }, work), { name: "UsageError" });
    await assert.rejects(fencedTransaction(database, TOKEN, work, { resource: name }), { name: "UsageError" });
  }
  assert.equal(await other.get(name), null);
});

test("many calls take turns, and a wait ends in time while it queues in the process", async () => {
  const [locks, name] = [client(), randomUUID()];
  const first = await other.lock(name, { ttlMs, label: "the other" });
  const calls = Array.from({ length: 20 }, () => locks.withLock(name, { ttlMs }, (it) => other.check(name, it.token)));
  await assert.rejects(locks.lock(name, { waitMs: 100 }), /not granted in time; it is locked by the other/);
  await first.release();
  assert.ok((await Promise.all(calls)).every(Boolean));
});

test("an observer sees each leader", async () => {
  const [locks, name] = [client(), randomUUID()];
  const leaders = locks.observe(name);
  assert.equal((await leaders.next()).value, null);
  const held = await other.elect(name, "a:1", { ttlMs });
  assert.deepEqual((await leaders.next()).value, { value: "a:1", token: held.token });
  await held.release();
  assert.equal((await leaders.next()).value, null);
  const last = leaders.next();
  await locks.close();
  assert.ok((await last).done);
});

for (const form of ["require", "cjs", "esm"] as const) {
  test(`the end of a program leaves its locks and its lease to their TTL: ${form}`, async () => {
    const name = randomUUID();
    const load = form === "require" ? `const { connect } = require("holdfast")` : `import { connect } from "holdfast"`;
    const contents = `${load}; const locks = connect([], { timeoutMs: 60000 });
      locks.lockAll(["${name}/a", "${name}/b"], { ttlMs: ${ttlMs} })
        .then(() => locks.lease("${name}", { ttlMs: ${ttlMs}, value: "done" }))`;
    const stdin = { contents, resolveDir: "." };
    const bundle = (format: "cjs" | "esm") =>
      buildSync({ stdin, bundle: true, minify: true, platform: "node", format, write: false });
    const input = form === "require" ? contents : bundle(form).outputFiles[0]!.text;
    execFileSync(process.execPath, [`--input-type=${form === "esm" ? "module" : "commonjs"}`], { input });
    for (const part of ["a", "b"]) assert.equal((await other.get(`${name}/${part}`))?.holders.length, 1);
    assert.equal(await other.lease(name, { ttlMs }), null);
    assert.equal((await other.get(name))?.holders[0]?.value, "done");
  });
}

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

test("tokens in a text column are compared as numbers", async () => {
  await database.query("CREATE TABLE texts (id int, last_fencing_token text); INSERT INTO texts VALUES (1, '10')");
  await assert.rejects(fencedUpdate(database, 9n, "texts", { where: { id: 1 } }), { name: "StaleToken" });
  await fencedUpdate(database, 100n, "texts", { where: { id: 1 } });
});

test("a connection has one fenced transaction at a time", async () => {
  const connection = await database.connect();
  const run = (work = async () => {}) => fencedTransaction(connection, TOKEN, work, { resource: "one" });
  try {
    await Promise.all([run(), assert.rejects(run(), { name: "UsageError" })]);
    await run(() => assert.rejects(run(), { name: "UsageError" }));
  } finally {
    connection.release();
  }
});

test("a broken connection fails the transaction, not the process", async () => {
  const transaction = fencedTransaction(
    database,
    TOKEN,
    async (sql) => {
      const ended = new Promise((end) => (sql as pg.Client).once("end", () => end(null)));
      const { rows } = await sql.query("SELECT pg_backend_pid() AS pid");
      await database.query("SELECT pg_terminate_backend($1)", [rows[0].pid]);
      await ended;
    },
    { resource: "broken" },
  );
  await assert.rejects(transaction, /not queryable/);
});
