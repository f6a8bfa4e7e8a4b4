// A lock that a guard keeps for an open transaction. TransactionScenariosIT tests how long.
import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { fencedUpdate, InMemoryCluster, present, type Held, type NotAcquired } from "holdfast";
import type { Client } from "pg";
import { add, count, inTransaction, locks, newCounter, other } from "./postgres.js";
import { ttlMs, until, warningsOf } from "./support.js";

test("a transaction gets its kept lock back with a new handle", async () => {
  const id = await newCounter();
  const warnings = await warningsOf(() =>
    inTransaction(async (client) => {
      const first = await locks.withLock(id, { ttlMs }, (held) => add(client, held, id).then(() => held));
      await locks.withLock(id, { until: client, waitMs: 0 }, (held) => {
        assert.deepEqual([held.token, held.isHeld, first.isHeld], [first.token, true, false]);
      });
      assert.ok(await other.check(id, first.token));
    }),
  );
  assert.deepEqual([warnings, await other.get(id)], [[], null]);
});

test("a lock that was taken back lasts until the end of its block, after the commit", async () => {
  const id = await newCounter();
  await inTransaction(async (client) => {
    await locks.withLock(id, { ttlMs }, (held) => add(client, held, id));
    await locks.withLock(id, { until: client }, async (held) => {
      await client.query("COMMIT");
      assert.ok(await other.check(id, held.token));
    });
    assert.equal(await other.get(id), null);
  });
});

test("the limits of a call that takes a lock back replace the earlier ones", async () => {
  const id = await newCounter();
  await inTransaction(async (client) => {
    await locks.withLock(id, { ttlMs, maxHoldMs: 60_000 }, (held) => add(client, held, id));
    await locks.withLock(id, { until: client }, (held) => assert.ok(held.remainingMs > 60_000));
    const late = locks.withLock(id, { until: client, maxHoldMs: 20 }, (held) => until(() => !held.isHeld));
    assert.match(String(await late.catch(String)), /^LockLost.*maxHoldMs \(20\)/);
    await assert.rejects(client.query("COMMIT"), { name: "LockLost" });
  });
});

test("each block can write a row or a resource once", async () => {
  const id = await newCounter();
  await inTransaction(async (client) => {
    const update = (held: Held) => fencedUpdate(client, held, "counters", { add: { n: 1 }, where: { id }, once: true });
    async function block(held: Held) {
      for (const write of [update, () => present(client, held, { once: true })]) {
        await write(held);
        await assert.rejects(write(held), { name: "StaleToken" });
      }
      return held.token;
    }
    assert.equal(await locks.withLock(id, block), await locks.withLock(id, { until: client }, block));
  });
  assert.equal(await count(id), 2);
});

test("a kept lock stays if its transaction asks for more", async () => {
  const id = await newCounter();
  await inTransaction(async (client) => {
    const token = await locks.withLock(id, { ttlMs }, (held) => add(client, held, id).then(() => held.token));
    await assert.rejects(locks.lockAll([id, `${id}/b`], { until: client }), /^UsageError.*would wait for itself/);
    assert.ok(await other.check(id, token));
  });
});

test("a call without until waits for the commit, also in the function that has kept the lock", async () => {
  const id = await newCounter();
  await inTransaction(async (client) => {
    const token = await locks.withLock(id, { ttlMs }, (held) => add(client, held, id).then(() => held.token));
    const second = locks.withLock(id, async (held) => [held.token > token, await count(id)]);
    await until(async () => (await other.get(id))?.waiters === 1);
    await client.query("COMMIT");
    assert.deepEqual(await second, [true, 1]);
  });
});

test("a try beside a kept lock returns at once, and gets the lock right after the commit", async () => {
  const id = await newCounter();
  await inTransaction(async (client) => {
    await locks.withLock(id, { ttlMs }, (held) => add(client, held, id));
    await assert.rejects(locks.lock(id, { waitMs: 0 }), { name: "NotAcquired", reason: "HELD" });
    await client.query("COMMIT");
    assert.ok(await locks.tryWithLock(id, () => {}));
  });
});

test("a long wait for another lock fails only if it can belong to the transaction of a kept lock", async (context) => {
  const id = await newCounter();
  const cluster = new InMemoryCluster(); // of its own, because the clock jumps
  const [locks, other] = [cluster.connect(), cluster.connect()];
  const held = await other.lock(`${id}/b`, { ttlMs });
  context.after(() => held.release());
  await inTransaction(async (client) => {
    await locks.withLock(id, { ttlMs }, (held) => add(client, held, id));
    await inTransaction(async (second) => {
      const cancel = new AbortController();
      const options = { ttlMs: 1000, signal: cancel.signal };
      const reasons = [{}, { until: client }, { until: second }, { value: "elected" }].map((it) =>
        locks.lock(`${id}/b`, { ...options, ...it }).catch((error: NotAcquired) => error.reason),
      );
      const now = performance.now.bind(performance);
      await until(async () => (await other.get(`${id}/b`))?.waiters === 4);
      context.mock.method(performance, "now", () => now() + 20_000);
      assert.equal(await Promise.race([...reasons, sleep(1000, "waits")]), "waits"); // nobody wants the kept lock
      other.lock(id, options).catch(() => {});
      assert.deepEqual(await Promise.all(reasons.slice(0, 2)), ["DEADLOCK", "DEADLOCK"]);
      await until(async () => (await other.get(`${id}/b`))?.waiters === 2);
      cancel.abort();
      assert.deepEqual(await Promise.all(reasons.slice(2)), [undefined, undefined]);
    });
  });
});

test("a queue's worker loses no update of transactions that others commit", async () => {
  const [id, jobs] = [await newCounter(), [] as { client: Client; done: () => void }[]];
  const requests = [1, 2, 3, 4, 5].map(() =>
    inTransaction((client) => new Promise<void>((done) => jobs.push({ client, done }))),
  );
  await until(async () => jobs.length === requests.length);

  for (const { client, done } of jobs) {
    await locks.withLock(id, async (held) => {
      const { n } = (await client.query("SELECT n FROM counters WHERE id = $1", [id])).rows[0];
      await fencedUpdate(client, held, "counters", { where: { id } });
      await fencedUpdate(client, held, "counters", { set: { n: n + 1 }, where: { id } });
    });
    done();
  }

  await Promise.all(requests);
  assert.equal(await count(id), requests.length);
});
