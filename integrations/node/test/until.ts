// The option `until`, which holds a lock until a transaction ends.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";
import { drizzle } from "drizzle-orm/node-postgres";
import type { Handle, LockOptions } from "holdfast";
import { add, cluster, count, database, inTransaction, locks, newCounter, other, withKnex } from "./postgres.js";
import { ttlMs, until as eventually, warningsOf } from "./support.js";

/** Returns a function whose calls all return when there are this many. */
function barrier(count: number): () => Promise<void> {
  let open = () => {};
  const opened = new Promise<void>((resolve) => (open = resolve));
  return () => (--count === 0 && open(), opened);
}

test("a lock ends with the commit or the rollback of knex, but not with a savepoint", async () => {
  for (const end of [() => {}, () => Promise.reject(new RangeError())]) {
    const lock = randomUUID();
    const take = (until: Handle) => locks.withLock(lock, { ttlMs, until, waitMs: 0 }, (held) => held);
    const transaction = withKnex.transaction(async (outer) => {
      const inner = await outer.transaction(async (it) => (await take(it)).token);
      const held = await take(outer);
      assert.deepEqual([held.token, held.isHeld, await other.check(lock, inner)], [inner, true, true]);
      await end();
    });
    await transaction.catch((error) => assert.ok(error instanceof RangeError, error));
    await eventually(async () => (await other.get(lock)) === null);
  }
});

test("a loss rolls a transaction of knex back", async () => {
  const id = await newCounter();
  const transaction = withKnex.transaction(async (until) => {
    await locks.withLock(id, { ttlMs, until }, (held) => add(until, held, id));
    cluster.expire(id);
  });
  await assert.rejects(transaction, /LockLost|already complete/); // the second if the commit comes before the answer
  assert.equal(await count(id), 0);
});

test("without a block, the handle is valid until the transaction ends, also after a release", async () => {
  const id = await newCounter();
  await inTransaction(async (until) => {
    const [held, unreleased] = [await locks.lock(id, { ttlMs, until }), await locks.lockAll([id], { until })];
    await held.release();
    await add(until, held, id);
    assert.equal(await other.tryWithLock(id, () => {}), null);
    await until.end("COMMIT");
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
      await until.end("COMMIT");
      assert.ok(held.isHeld && (await other.check(name, held.token)));
      return held.token;
    });
    await inTransaction(async (until) => assert.ok((await locks.lock(name, { ttlMs, until })).token > token));
  });
  assert.equal(await other.get(name), null);
});

test("the end of the transaction frees its locks, and ends its waits", async () => {
  await using busy = await other.lock(randomUUID(), { ttlMs });
  const name = randomUUID();
  await inTransaction(async (until) => {
    await locks.lock(name, { ttlMs, until });
    const wait = assert.rejects(locks.lock(busy.name, { ttlMs, until }), /^UsageError.*has ended during the call/);
    await eventually(async () => (await other.get(busy.name))?.waiters === 1);
    await Promise.all([until.end("ROLLBACK"), wait]);
  });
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

test("blocks take turns also with `await using` and inside another block, unless they are shared", async () => {
  await inTransaction(async (until) => {
    let [inside, most] = [0, 0];
    async function work() {
      most = Math.max(most, ++inside);
      await sleep(5);
      inside--;
    }
    async function mostAtOnce(block: (name: string, i: number) => Promise<unknown>, name: string = randomUUID()) {
      most = 0;
      await Promise.all([0, 1, 2].map((i) => block(name, i)));
      return most;
    }
    async function using(name: string, i: number) {
      await sleep(2 * i);
      await using held = await locks.lock(name, { ttlMs, until });
      await using inner = await locks.lock(held.name, { until });
      await locks.withLock(inner.name, { until }, work);
    }
    const plain = (name: string) => locks.withLock(name, { ttlMs, until, waitMs: 0 }, work);
    const allInside = barrier(3);

    assert.equal(await mostAtOnce(using), 1);
    assert.equal(await locks.withLock(randomUUID(), { until }, (held) => mostAtOnce(plain, held.name)), 1);
    await mostAtOnce((name) => locks.withLock(name, { until, shared: true }, allInside));
  });
});

test("blocks with different locks overlap, and one of two that wait for each other is refused", async () => {
  const [a, b, bothInside] = [randomUUID(), randomUUID(), barrier(2)];
  await inTransaction(async (until) => {
    const nested = (outer: string, inner: string) =>
      locks.withLock(outer, { ttlMs, until }, () => bothInside().then(() => locks.withLock(inner, { until }, () => "ok")));
    const [refused, other] = (await Promise.all([nested(a, b).catch(String), nested(b, a).catch(String)])).sort();
    assert.match(refused!, new RegExp(`^NotAcquired.*wait for each other; take (${a}, ${b}|${b}, ${a}) with one call`));
    assert.equal(other, "ok");
  });
});

test("a signal or the end of the transaction ends the wait for a turn", async () => {
  const [name, stop, bothEnded] = [randomUUID(), new AbortController(), barrier(2)];
  await inTransaction(async (until) => {
    const first = locks.withLock(name, { ttlMs, until }, bothEnded);
    const [cancelled, late] = [stop.signal, undefined].map((signal) =>
      locks.withLock(name, { until, signal }, () => assert.fail()).catch(String),
    );
    await eventually(async () => (await other.get(name)) !== null);
    stop.abort(new RangeError());
    assert.equal(await cancelled, "RangeError");
    await until.end("ROLLBACK");
    assert.match((await late)!, /^UsageError.*has ended during the call/);
    await Promise.all([bothEnded(), first]);
  });
  assert.equal(await other.get(name), null);
});

test("the wait for a turn ends if a block waits for a callback that is not inside it", async ({ mock }) => {
  await inTransaction(async (until) => {
    const [name, start, realNow] = [randomUUID(), barrier(2), performance.now.bind(performance)];
    let [skippedMs, result] = [0, ""];
    void start()
      .then(() => locks.withLock(name, { until, waitMs: 0 }, () => "entered").catch(String))
      .then((it) => (result = it));
    await locks.withLock(name, { ttlMs: 86_400_000, until }, async () => {
      mock.timers.enable({ apis: ["setTimeout"] });
      mock.method(performance, "now", () => realNow() + skippedMs);
      await start();
      for (let i = 0; i < 100 && !result; i++) {
        await until.execute("SELECT 1", []).then(() => nextTurn());
        skippedMs += 1000;
        mock.timers.tick(1000);
      }
      mock.reset();
    });
    assert.match(result, /^NotAcquired.*in time, because another block of its transaction has it/);
    assert.ok(skippedMs >= 10_000);
  });
});

test("an undefined until causes no warning if a block releases the lock", async () => {
  const warnings = await warningsOf(async () => {
    await locks.withLock(randomUUID(), { until: undefined }, () => sleep(5));
    await using held = await locks.lock(randomUUID(), { until: undefined });
    await sleep(5, held);
  });
  assert.deepEqual(warnings, []);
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
        await assert.rejects(until.end("COMMIT"), /^LockLost: the transaction was rolled back/);
        await until.end("ROLLBACK");
      }),
    );
    assert.match(String(warnings), /was lost before its transaction ended/);
  }
});

test("closing the client does not free the lock", async () => {
  const [id, own] = [await newCounter(), cluster.connect()];
  await inTransaction(async (until) => {
    const held = await own.withLock(id, { ttlMs, until }, (it) => add(until, it, id).then(() => it));
    assert.ok(held.isHeld);
    await own.close();
    assert.deepEqual([held.isHeld, await other.check(id, held.token)], [false, true]);
  });
  assert.equal(await other.get(id), null);
});

test("a handle that does not report the end of a transaction is refused", async () => {
  for (const until of [database, withKnex, drizzle(database), null]) {
    const call = locks.withLock(randomUUID(), { until: until as Handle }, () => assert.fail());
    await assert.rejects(call, /^UsageError.*locks\.transaction/);
  }
});
