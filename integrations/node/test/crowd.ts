// A crowd of callers must leave the event loop to renewals and deadlines. ClientCrowdIT has the test with a real node.
import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { InMemoryCluster, type LockOptions } from "holdfast";
import { ttlMs } from "./support.js";

const CALLERS = 900;

/** Returns the most calls that have ended in one turn of the event loop. */
async function mostPerTurn(calls: Promise<unknown>[]): Promise<number> {
  let [ended, most] = [0, 0];
  calls.forEach((it) => void it.catch(() => {}).then(() => ended++));
  for (let before = 0; before < calls.length; before = ended) {
    await setImmediate();
    most = Math.max(most, ended - before);
  }
  return most;
}

async function waitingCrowd(options: LockOptions) {
  const locks = new InMemoryCluster().connect();
  await locks.lease("busy", { ttlMs });
  const calls = Array.from({ length: CALLERS }, () => locks.lock("busy", { ttlMs, ...options }));
  const most = mostPerTurn(calls);
  await locks.get("busy"); // is admitted after the crowd
  return { locks, most };
}

test("a crowd starts over many turns, with the options that each call had", async () => {
  const [locks, options] = [new InMemoryCluster().connect(), { ttlMs, value: "" }];
  const take = (_: unknown, i: number) => locks.lock(`a/${i}`, Object.assign(options, { value: `${i}` }));
  const calls = Array.from({ length: CALLERS }, take);
  assert.ok((await mostPerTurn(calls)) < CALLERS / 3);
  assert.equal((await locks.leader("a/700"))?.value, "700");
  await locks.close();
});

test("a crowd releases its locks over many turns", async () => {
  const locks = new InMemoryCluster().connect();
  const all = await Promise.all(Array.from({ length: CALLERS }, (_, i) => locks.lock(`a/${i}`, { ttlMs })));
  assert.ok((await mostPerTurn(all.map((it) => it.release()))) < CALLERS / 3);
});

test("a crowd shares one listener of its signal, and is cancelled over many turns", async () => {
  const cancel = new AbortController();
  const { most } = await waitingCrowd({ signal: cancel.signal });
  assert.equal(getEventListeners(cancel.signal, "abort").length, 1);
  cancel.abort();
  assert.ok((await most) < CALLERS / 3);
  assert.equal(getEventListeners(cancel.signal, "abort").length, 0);
});

test("closing the client cancels a crowd over many turns", async () => {
  const { locks, most } = await waitingCrowd({});
  await locks.close();
  assert.ok((await most) < CALLERS / 3);
});
