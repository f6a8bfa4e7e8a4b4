// The forms in which programs use locks. forms.ts runs them with real nodes, and double.ts with the cluster in memory.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { inspect } from "node:util";
import type { Client, Held } from "holdfast";
import { ttlMs, until, warningsOf } from "./support.js";

async function block(held: Held, work: () => unknown = () => {}): Promise<string> {
  await using own = held;
  await work();
  return inspect(own);
}

export function testUsualForms(client: () => Client): void {
  const other = client();
  const waiters = async (name: string) => (await other.get(name))?.waiters;

  test("a grant has one block, and does not show its owner", async () => {
    const held = await client().lock(randomUUID(), { ttlMs });
    assert.doesNotMatch(await block(held), /owner|request/);
    await assert.rejects(block(held, assert.fail), { name: "UsageError", message: /withLock/ });
    const shared = await client().lock(randomUUID(), { ttlMs });
    await assert.rejects(Promise.all([block(shared), block(shared)]), { name: "UsageError" });
  });

  test("a program can test for the dispose function, and call it after a release", async () => {
    const warnings = await warningsOf(async () => {
      const [tested, released] = [await other.lock(randomUUID(), { ttlMs }), await other.lock(randomUUID(), { ttlMs })];
      if (tested[Symbol.asyncDispose] !== undefined) await tested[Symbol.asyncDispose]();
      assert.equal(await other.get(tested.name), null);
      await released.release();
      await released[Symbol.asyncDispose]();
      await other.withLock(randomUUID(), { ttlMs }, (held) => block(held));
    });
    assert.deepEqual(warnings, []);
    const late = await other.lock(randomUUID(), { ttlMs });
    await late.release();
    assert.match(String(await warningsOf(() => block(late))), /released before/);
  });

  test("close releases the grants that no block has entered, and reports all as lost", async () => {
    const [locks, name, losses] = [client(), randomUUID(), [] as string[]];
    await locks.withLock(`${name}/released`, undefined!, (held) => held.onLost((loss) => losses.push(loss.message)));
    const plain = await locks.lock(`${name}/plain`, { ttlMs });
    const leased = await locks.lease(`${name}/leased`, { ttlMs });
    await assert.rejects(async () => {
      await using held = await locks.lock(name, { ttlMs });
      held.onLost((loss) => losses.push(loss.message));
      await locks.close();
      assert.deepEqual(
        [await other.check(plain.name, plain.token), await other.check(name, held.token)],
        [false, true],
      );
    }, /^LockLost/);
    assert.deepEqual(losses, [`${name} is no longer held: the client was closed`]);
    assert.equal(await other.get(name), null);
    assert.ok(await other.check(`${name}/leased`, leased!));
    await assert.rejects(block(plain), { name: "LockLost" });
    await assert.rejects(plain.release(), { name: "LockLost" });
  });

  test("a refusal names the lock and its holder", async () => {
    await using held = await other.lock(randomUUID(), { ttlMs, label: "the other" });
    const refusal = { name: "NotAcquired", message: `${held.name} is locked by the other` };
    await assert.rejects(client().lock(held.name, { waitMs: 0 }), refusal);
    await assert.rejects(client().lockAll([randomUUID(), held.name], { waitMs: 0 }), refusal);
    await assert.rejects(other.lock("x".repeat(513)), { name: "InvalidArgument", message: /512/ });
    await assert.rejects(other.lock("x", { capacity: 2, permits: 3 }), { name: "InvalidArgument" });
  });

  test("readers share a lock, and do not overtake a writer", async () => {
    const name = randomUUID();
    const readers = await Promise.all([1, 2].map(() => client().lock(name, { ttlMs, shared: true, waitMs: 0 })));
    const writer = other.withLock(name, { ttlMs }, (held) => held.token);
    await until(async () => (await waiters(name)) === 1);
    await assert.rejects(other.lock(name, { shared: true, waitMs: 0 }), { name: "NotAcquired" });
    for (const it of readers) await it.release();
    const token = await writer;
    assert.ok(readers.every((it) => it.token < token));
  });

  test("a semaphore counts its permits, and is not a lock", async () => {
    const name = randomUUID();
    const take = (permits: number) => other.lock(name, { ttlMs, capacity: 5, permits, waitMs: 0 });
    await using first = await take(3);
    await assert.rejects(take(3), { name: "NotAcquired" });
    await using second = await take(2);
    assert.deepEqual((await other.get(name))?.holders.map((it) => it.token).sort(), [first.token, second.token].sort());
    await assert.rejects(other.lock(name), /is in use as a semaphore with capacity 5/);
  });

  test("a cancelled wait for several locks leaves the queue and holds none", async () => {
    await using held = await other.lock(randomUUID(), { ttlMs });
    const [free, cancel] = [randomUUID(), new AbortController()];
    const wait = client().lockAll([free, held.name], { ttlMs, signal: cancel.signal });
    await until(async () => (await waiters(held.name)) === 1);
    cancel.abort();
    await assert.rejects(wait, { name: "AbortError" });
    assert.deepEqual([await waiters(held.name), await other.get(free)], [0, null]);
  });

  test("sixteen calls of one process keep their places before another process", async () => {
    const [locks, name, order, calls] = [client(), randomUUID(), [] as number[], [] as Promise<unknown>[]];
    const first = await other.lock(name, { ttlMs });
    for (let place = 1; place <= 17; place++) {
      calls.push((place <= 16 ? locks : other).withLock(name, { ttlMs }, () => order.push(place)));
      await until(async () => (await waiters(name)) === place);
    }
    await first.release();
    await Promise.all(calls);
    assert.deepEqual(
      order,
      Array.from(calls, (_, i) => i + 1),
    );
  });

  test("a lease expires, and the next waiter gets the lock", async () => {
    const name = randomUUID();
    const token = await other.lease(name, { ttlMs: 2000 });
    assert.ok((await other.withLock(name, { ttlMs }, (held) => held.token)) > token!);
  });

  test("a lock is lost after maxHoldMs, and the end of its block frees it", async () => {
    const name = randomUUID();
    const hung = other.withLock(name, { ttlMs, maxHoldMs: 200 }, async (held) => {
      assert.ok(held.remainingMs <= 200);
      // The timers of a lock do not keep the process running.
      const awake = new AbortController();
      sleep(60_000, undefined, awake).catch(() => {});
      if (held.isHeld) await once(held.signal, "abort");
      awake.abort();
    });
    await assert.rejects(hung, { name: "LockLost", message: /longer than maxHoldMs/ });
    assert.equal(await other.get(name), null);
    await assert.rejects(other.lock(name, { maxHoldMs: 0 }), { name: "InvalidArgument" });
  });

  test("a generator is refused as the work, and causes a warning as its result", async () => {
    const name = randomUUID();
    function* rows() {
      yield 1;
    }
    async function* later() {
      yield 1;
    }
    for (const work of [rows, later] as (() => unknown)[]) {
      await assert.rejects(other.withLock(name, { ttlMs }, work), { name: "UsageError" });
    }
    const read = async () => assert.deepEqual([...(await other.withLock(name, { ttlMs }, () => rows()))], [1]);
    assert.match(String(await warningsOf(read)), /has returned a generator/);
    assert.equal(await other.get(name), null);
  });

  test("tryWithLock runs its work only with the lock, and passes on the errors of the work", async () => {
    const name = randomUUID();
    const inner = () => other.tryWithLock(name, () => assert.fail("the work runs"));
    assert.deepEqual(await other.tryWithLock(name, { ttlMs }, inner), { value: null });
    const refused = () => other.lock(name, { waitMs: 0 });
    await assert.rejects(other.tryWithLock(name, { ttlMs }, refused), { name: "NotAcquired" });
    assert.equal(await other.get(name), null);
  });

  test("many calls take turns, and a wait ends in time while it queues in the process", async () => {
    const [locks, name] = [client(), randomUUID()];
    const first = await other.lock(name, { ttlMs, label: "the other" });
    const calls = Array.from({ length: 24 }, () =>
      locks.withLock(name, { ttlMs }, (it) => other.check(name, it.token)),
    );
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
}
