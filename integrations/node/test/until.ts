// The option `until`, which holds a lock until a transaction ends.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { drizzle } from "drizzle-orm/node-postgres";
import type { Handle, LockOptions } from "holdfast";
import { openLibrary } from "./libraries.js";
import { add, cluster, count, database, inTransaction, locks, newCounter, other } from "./postgres.js";
import { url, withKnex, withTypeOrm } from "./postgres.js";
import { ttlMs, until as eventually, warningsOf } from "./support.js";

for (const name of ["pg", "knex", "drizzle", "typeorm"]) {
  test(`a lock ends with the commit or the rollback, but not with a savepoint: ${name}`, async (context) => {
    const library = await openLibrary(name, url);
    context.after(() => library.close());
    for (const end of [() => {}, () => Promise.reject(new RangeError())]) {
      const lock = randomUUID();
      const take = (until: Handle) => locks.withLock(lock, { ttlMs, until, waitMs: 0 }, (held) => held);
      const transaction = library.transaction(library.pool, async (outer) => {
        let inner = 0n;
        await library.transaction(outer, async (it) => (inner = (await take(it)).token));
        const held = await take(outer);
        assert.deepEqual([held.token, held.isHeld, await other.check(lock, inner)], [inner, true, true]);
        await end();
      });
      await transaction.catch((error) => assert.ok(error instanceof RangeError, error));
      assert.equal(await other.get(lock), null);
    }
  });
}

test("without a block, the handle is valid until the transaction ends, also after a release", async () => {
  const id = await newCounter();
  await inTransaction(async (until) => {
    const [held, unreleased] = [await locks.lock(id, { ttlMs, until }), await locks.lockAll([id], { until })];
    await held.release();
    await add(until, held, id);
    assert.equal(await other.tryWithLock(id, () => {}), null);
    await until.query("COMMIT");
    assert.deepEqual([held.signal.aborted, unreleased.isHeld, await other.get(id)], [true, false, null]);
    await unreleased.release();
  });
  assert.equal(await count(id), 1);
});

test("a block that commits keeps the lock until its end, and the next transaction gets a new one", async () => {
  const name = randomUUID();
  await inTransaction(async (until) => {
    const token = await locks.withLock(name, { ttlMs, until }, async (held) => {
      await held.release();
      await until.query("COMMIT");
      assert.ok(held.isHeld && (await other.check(name, held.token)));
      return held.token;
    });
    await until.query("BEGIN");
    await using next = await locks.lock(name, { ttlMs, until });
    await until.query("COMMIT");
    assert.ok(next.isHeld && next.token > token);
  });
  assert.equal(await other.get(name), null);
});

test("a closed connection frees its locks, and ends its waits", async () => {
  await using busy = await other.lock(randomUUID(), { ttlMs });
  const [name, until] = [randomUUID(), await database.connect()];
  await until.query("BEGIN");
  await locks.lock(name, { ttlMs, until });
  const wait = assert.rejects(locks.lock(busy.name, { ttlMs, until }), /^UsageError.*has ended during the call/);
  await eventually(async () => (await other.get(busy.name))?.waiters === 1);
  until.release(true);
  await wait;
  assert.deepEqual([await other.get(name), (await other.get(busy.name))?.waiters], [null, 0]);
});

test("concurrent and nested calls of one transaction share a lock, and another transaction waits", async () => {
  const name = randomUUID();
  await inTransaction(async (until) => {
    const options = { ttlMs, until, waitMs: 0 };
    const nested = () => locks.withLock(name, options, () => locks.withLock(name, options, (held) => held.token));
    assert.equal(new Set(await Promise.all(Array.from({ length: 20 }, nested))).size, 1);
    await inTransaction((until) => assert.rejects(locks.lock(name, { until, waitMs: 20 }), { name: "NotAcquired" }));
  });
});

test("another transaction of the same task does not get the lock", async () => {
  const [name, second] = [randomUUID(), await database.connect()];
  await second.query("BEGIN");
  await inTransaction(async (until) => {
    await locks.lock(name, { ttlMs, until });
    assert.equal(await locks.tryWithLock(name, { until: second }, () => {}), null);
  }).finally(() => second.release(true));
});

test("a call that waits behind another one of its transaction keeps its own limit", async () => {
  const busy = await other.lock(randomUUID(), { ttlMs });
  await inTransaction(async (until) => {
    const [first, second] = [1, 2].map(() => locks.lock(busy.name, { ttlMs, until }));
    await assert.rejects(locks.lock(busy.name, { until, waitMs: 20 }), { name: "NotAcquired" });
    await busy.release();
    assert.equal((await first!).token, (await second!).token);
  });
});

test("a transaction gets what its lock covers, and is refused what would wait for itself", async () => {
  const [a, b, shared, semaphore] = [randomUUID(), randomUUID(), randomUUID(), randomUUID()];
  await inTransaction(async (until) => {
    const take = (names: string[], options: LockOptions = {}) => locks.lockAll(names, { ttlMs, until, ...options });
    const [both, part] = [await take([a, b]), await take([b], { shared: true })];
    assert.deepEqual([part.token, part.names], [both.token, [b]]);
    await take([shared], { shared: true });
    const permits = await take([semaphore], { capacity: 5, permits: 2 });
    assert.equal((await take([semaphore], { capacity: 5 })).token, permits.token);
    for (const call of [take([a, "c"]), take([shared]), take([semaphore], { capacity: 5, permits: 3 })]) {
      await assert.rejects(call, /^UsageError.*would wait for itself/);
    }
  });
});

test("a call with until takes a kept lock back, and a call without it is told to name its transaction", async () => {
  const [first, second] = [await newCounter(), await newCounter()];
  await inTransaction(async (until) => {
    const token = await locks.withLock(first, { ttlMs, until }, (held) => held.token);
    assert.match(String(await locks.lock(first, { waitMs: 0 }).catch(String)), /UsageError.*with `until`/);
    assert.ok(await other.check(first, token));
    const write = () => locks.withLock(second, { ttlMs }, (held) => add(until, held, second).then(() => held.token));
    const [kept] = await Promise.all([write()]);
    const [again] = await Promise.all([locks.lock(second, { until, waitMs: 0 })]);
    assert.equal(again.token, kept);
  });
  assert.deepEqual([await other.get(first), await other.get(second)], [null, null]);
});

test("maxHoldMs and an expiry end the lock after its block, and the transaction cannot take it again", async () => {
  for (const maxHoldMs of [300, undefined]) {
    const name = randomUUID();
    const warnings = await warningsOf(() =>
      inTransaction(async (until) => {
        const held = await locks.lock(name, { ttlMs, until, maxHoldMs });
        let losses = 0;
        held.onLost(() => losses++);
        if (!maxHoldMs) cluster.expire(name);
        await eventually(async () => losses === 1 && (await other.get(name)) === null);
        await assert.rejects(locks.lock(name, { until }), { name: "LockLost" });
        await assert.rejects(held.release(), { name: "LockLost" });
      }),
    );
    assert.match(String(warnings), /was lost before its transaction ended/);
  }
});

test("the limit of a kept lock does not apply, nor does closing the client free the lock", async (context) => {
  const [id, own] = [await newCounter(), cluster.connect()];
  await inTransaction(async (until) => {
    context.mock.timers.enable({ apis: ["setTimeout"] });
    const held = await own.withLock(id, { ttlMs, until }, (it) => add(until, it, id).then(() => it));
    context.mock.timers.tick(60_000);
    context.mock.timers.reset();
    assert.ok(held.isHeld);
    await own.close();
    assert.deepEqual([held.isHeld, await other.check(id, held.token)], [false, true]);
  });
  assert.equal(await other.get(id), null);
});

test("a handle without a transaction, or without a visible end, is refused", async () => {
  const [name, connection] = [randomUUID(), await database.connect()];
  const take = (until: unknown) => locks.withLock(name, { until: until as Handle }, () => assert.fail());
  for (const handle of [database, connection, withKnex, withTypeOrm, drizzle(database)]) {
    await assert.rejects(take(handle), /^UsageError.*begin a transaction/);
  }
  await assert.rejects(take({ query: () => assert.fail() }), /^UsageError.*commit inside its block/);
  await assert.rejects(take(null), { name: "InvalidArgument" });
  await assert.rejects(take({}), /^InvalidArgument.*"Prisma" in docs/);
  connection.release();
});
