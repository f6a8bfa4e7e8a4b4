// Uses one library at several nodes. The arguments are the case, the addresses and a name for locks.
import assert from "node:assert/strict";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import Bottleneck from "bottleneck";
import Redis from "ioredis";
import { createClient } from "redis";
import { lock, tryLock } from "simple-redis-mutex";

const [chosen, addresses, name] = process.argv.slice(2);
const nodes = addresses.split(",").map((it) => ({ host: it.split(":")[0], port: Number(it.split(":")[1]) }));
const connect = (node, options) => createClient({ socket: node, ...options }).connect();

/** Runs five jobs for each client at once, and returns the most that ran at the same time. */
async function mostAtOnce(clients, guarded) {
  let running = 0;
  let most = 0;
  const job = async () => {
    most = Math.max(most, ++running);
    await sleep(20);
    running--;
  };
  await Promise.all(clients.flatMap((client) => Array.from({ length: 5 }, () => guarded(client, job))));
  return most;
}

const cases = {
  async bottleneck() {
    // Bottleneck excludes a client that has not taken its turn within a second. That client then fails, also with Redis 7,
    // whose form of the error it does not know. A busy machine can stall for that long, so this timer gets a minute.
    const { setTimeout } = globalThis;
    globalThis.setTimeout = (call, ms, ...values) => setTimeout(call, ms === 1000 ? 60_000 : ms, ...values);
    const options = { id: name, maxConcurrent: 1, reservoir: 100, datastore: "ioredis", Redis, timeout: 600000 };
    const limiters = nodes.map((clientOptions) => new Bottleneck({ ...options, clientOptions }));
    // Bottleneck passes an exception of this listener to the listener again, without end.
    const fail = (error) => process.nextTick(assert.ifError, error);
    limiters.forEach((limiter) => limiter.on("error", fail));
    await Promise.all(limiters.map((limiter) => limiter.ready()));

    assert.equal(await mostAtOnce(limiters, (limiter, job) => limiter.schedule({ expiration: 600000 }, job)), 1);
    assert.equal(await limiters[0].currentReservoir(), 100 - 5 * nodes.length);
  },

  async "simple-redis-mutex"() {
    const clients = await Promise.all(nodes.map((node) => connect(node)));
    const release = await lock(clients[0], name, { timeout: 600000 });
    assert.equal((await tryLock(clients[1], name))[0], false);
    await release.refreshTimeout();
    await release();

    let lastToken = release.fencingToken;
    const most = await mostAtOnce(clients, async (client, job) => {
      const unlock = await lock(client, name, { timeout: 600000, pollingInterval: 1000 });
      assert.ok(unlock.fencingToken > lastToken);
      lastToken = unlock.fencingToken;
      await job();
      await unlock();
    });
    assert.equal(most, 1);
  },

  /** Each node has a waiter of each kind, and another node makes the change. */
  async waiting() {
    for (const [i, node] of nodes.entries()) {
      const key = `${name}/${i}`;
      const [writer, blocked, subscriber] = await Promise.all([nodes.at(i - 1), node, node].map((it) => connect(it)));
      const tracker = await connect(node, { RESP: 3, emitInvalidate: true });
      await writer.configSet("notify-keyspace-events", "Kx");
      await writer.set(key, "holder", { PX: 600000 });

      const popped = blocked.blPop(`${key}/signal`, 0);
      const events = new EventTarget();
      await subscriber.subscribe(`__keyspace@0__:${key}`, (event) => events.dispatchEvent(new Event(event)));
      assert.equal(await tracker.get(key), "holder");
      const told = Promise.all([once(events, "expired"), once(tracker, "invalidate")]);

      await writer.multi().pExpire(key, 1).rPush(`${key}/signal`, "free").exec();
      assert.equal((await popped).element, "free");
      assert.equal(String((await told)[1]), key);
      await writer.configSet("notify-keyspace-events", "");
    }
  },
};

await cases[chosen]();
console.log("passed");
process.exit(0);
