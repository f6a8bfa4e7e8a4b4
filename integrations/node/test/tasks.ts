// Which code gets a kept lock back. It depends on the promise hooks of V8, so run it with each new version of Node.js.
import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { once } from "node:events";
import { Agent, createServer, get } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { setImmediate, setTimeout as sleep } from "node:timers/promises";
import { fencedUpdate, InMemoryCluster, present, type Held, type Transaction } from "holdfast";
import { ttlMs, until, warningsOf } from "./support.js";

/** One lock, and a transaction that stays open until `commit` is called. */
function setUp() {
  const [locks, ends, tokens] = [new InMemoryCluster().connect(), [] as (() => void)[], [] as bigint[]];
  const transaction: Transaction = {
    dialect: "postgresql",
    execute: async () => ({ rows: [], rowCount: 1 }),
    onEnd: (callback) => ends.push(callback),
  };
  const write = (held: Held) => (tokens.push(held.token), fencedUpdate(transaction, held, "t", { where: { id: 1 } }));
  const keep = () => locks.withLock("a", { ttlMs }, write);
  const ask = () => locks.withLock("a", { ttlMs }, (held) => void tokens.push(held.token));
  const commit = () => ends.splice(0).forEach((it) => it());
  return { locks, tokens, write, keep, ask, commit };
}

type Form = (it: ReturnType<typeof setUp>) => unknown;

function gate(): { opened: Promise<void>; open: () => void } {
  let open = () => {};
  return { opened: new Promise<void>((resolve) => (open = resolve)), open };
}

const SAME_TASK: Record<string, Form> = {
  async "a loop"({ keep }) {
    for (let i = 0; i < 3; i++) await keep();
  },
  async "other awaits between the calls"({ locks, keep }) {
    await keep();
    await sleep(1);
    await null;
    await { then: (resolve: () => void) => resolve() };
    await Promise.all([sleep(1), setImmediate()]);
    await locks.withLock("b", () => sleep(1));
    await assert.rejects(Promise.reject(new Error()));
    await keep();
  },
  async "functions that await or return the call"({ keep }) {
    const returns = async () => keep();
    const passesOn = async () => returns();
    const awaits = async () => void [await passesOn(), await sleep(1)];
    for (const it of [returns, passesOn, awaits, awaits, returns]) await it();
  },
  "a chain of then": ({ keep }) =>
    keep()
      .then(() => sleep(1))
      .then(keep)
      .finally(() => {})
      .then(keep),
  async "a block that fails"({ locks, write, keep }) {
    await locks.withLock("a", (held) => write(held).then(() => assert.fail())).catch(() => {});
    await keep();
  },
  async "await using, release and tryWithLock"({ locks, write }) {
    async function block() {
      await using held = await locks.lock("a", { waitMs: 0 });
      await write(held);
    }
    await block();
    await block();
    const held = await locks.lock("a");
    await write(held);
    await held.release();
    await locks.tryWithLock("a", write);
  },
  async "a release inside the block"({ locks, write, keep }) {
    await locks.withLock("a", (held) => write(held).then(() => held.release()));
    await keep();
  },
  async "the block of another lock"({ locks, keep }) {
    await locks.withLock("b", keep);
    await locks.withLock("b", async () => void (await keep()));
    await keep();
  },
  "a context of the application": ({ keep }) =>
    new AsyncLocalStorage().run(1, async () => void [await keep(), await sleep(1), await keep()]),
};

test("the first lock that a task gets back causes a warning", async () => {
  const { keep, commit } = setUp();
  const warnings = await warningsOf(async () => {
    for (let i = 0; i < 3; i++) await keep();
  });
  commit();
  assert.equal(warnings.length, 1);
  assert.match(String(warnings), /has got back a lock.*`until`/);
});

for (const [name, form] of Object.entries(SAME_TASK)) {
  test(`a task gets its kept lock back: ${name}`, async () => {
    const it = setUp();
    const timer = setInterval(it.commit, 2000); // ends the wait of a call that has not got the lock back
    await form(it);
    clearInterval(timer);
    it.commit();
    assert.deepEqual([it.tokens.length > 1, new Set(it.tokens).size], [true, 1]);
  });
}

/** Serves two requests. The first one keeps the lock. */
async function twoRequests({ keep, ask }: Parameters<Form>[0], maxSockets: number): Promise<void> {
  const server = createServer(async (request, response) => {
    await (request.url === "/keep" ? keep() : ask());
    response.end();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const [{ port }, agent] = [server.address() as AddressInfo, new Agent({ keepAlive: maxSockets === 1, maxSockets })];
  for (const path of ["/keep", "/ask"]) {
    await text((await once(get({ host: "127.0.0.1", port, path, agent }), "response"))[0]);
  }
  agent.destroy();
  server.close();
}

const OTHER_TASK: Record<string, Form> = {
  "a request on another connection": (it) => twoRequests(it, 2),
  "the next request on the same connection": (it) => twoRequests(it, 1),
  "a sibling that asks at the same time": ({ keep, ask }) => Promise.all([keep(), ask()]),
  "a sibling that asks later": ({ keep, ask, tokens }) =>
    Promise.all([keep(), until(() => tokens.length > 0).then(ask)]),
  "a sibling that the keeper wakes"({ keep, ask }) {
    const { opened, open } = gate();
    const keeper = async () => void [await keep(), open()];
    const sibling = async () => void [await opened, await ask()];
    return Promise.all([keeper(), sibling()]);
  },
  async "the code that has started the keeper"({ keep, ask }) {
    const { opened, open } = gate();
    void (async () => [await keep(), open(), await sleep(1)])();
    await opened;
    await ask();
  },
  "the next job of a queue"({ keep, ask }) {
    let last: Promise<unknown> = Promise.resolve();
    const enqueue = (job: () => Promise<unknown>) => (last = last.then(job));
    return Promise.all([keep, ask].map(async (job) => void (await enqueue(job))));
  },
  async "a job that the keeper starts and does not await"({ keep, ask }) {
    const [commit, job] = [sleep(20), async () => void (await ask())];
    await keep();
    const running = job();
    await commit;
    await running;
  },
  async "a job that the keeper starts after its commit has begun"({ keep, ask }) {
    await keep();
    const commit = sleep(20).then(() => {});
    const running = (async () => void (await ask()))().catch(assert.fail);
    await commit;
    await running;
  },
  async "a job that the keeper starts during a pause"({ keep, ask }) {
    await keep();
    const [pause, running] = [sleep(20), (async () => void (await ask()))()];
    await pause;
    await running;
  },
  async "a job that a callback of the keeper starts"({ keep, ask }) {
    let running;
    await keep().then(() => void (running = (async () => void (await ask()))()));
    await running;
  },
  async "a job that the block of another lock starts"({ locks, keep, ask }) {
    let running;
    await keep();
    await locks.withLock("b", () => void (running = (async () => [await sleep(1), await ask()])()));
    await running;
  },
  async "jobs that the keeper starts together"({ keep, ask }) {
    await keep();
    await Promise.all([ask(), ask()]);
  },
  async "a timer of the keeper"({ keep, ask }) {
    await keep();
    await new Promise((resolve) => setTimeout(() => resolve(ask())));
  },
};

for (const [name, form] of Object.entries(OTHER_TASK)) {
  test(`another task waits for a kept lock: ${name}`, async () => {
    const it = setUp();
    const running = form(it);
    await until(async () => it.tokens.length > 1 || (it.tokens.length > 0 && (await it.locks.get("a"))!.waiters > 0));
    const beforeCommit = it.tokens.length;
    it.commit();
    await running;
    assert.deepEqual([beforeCommit, new Set(it.tokens).size], [1, it.tokens.length]);
  });
}

test("a worker that has got back the lock of another transaction cannot write or claim in its own", async () => {
  const { locks, keep, write, commit } = setUp();
  const execute = async () => ({ rows: [{ newest: null }], rowCount: 1 });
  const second: Transaction = { dialect: "postgresql", execute, onEnd: (callback) => callback() };
  await keep();

  await locks.withLock("a", { ttlMs }, async (held) => {
    const update = () => fencedUpdate(second, held, "t", { set: { n: 1 }, where: { id: 1 } });
    await assert.rejects(update(), /kept for another transaction/);
    await assert.rejects(fencedUpdate(second, held, "t", { where: { id: 1 } }), /kept for another transaction/);
    await assert.rejects(present(second, held), /kept for another transaction/);
    await write(held);
    await update();
  });
  commit();
});

test("a worker gets a new grant if another task commits directly after the job", async () => {
  const { tokens, keep, ask, commit } = setUp();
  const job = gate();
  const handler = job.opened.then(commit);

  await keep();
  job.open();
  await ask();

  await handler;
  assert.equal(new Set(tokens).size, 2);
});
