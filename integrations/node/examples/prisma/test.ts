// Runs the recipe with Prisma and PostgreSQL at DATABASE_URL.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { after, test } from "node:test";
import { PrismaPg } from "@prisma/adapter-pg";
import { PrismaClient } from "@prisma/client";
import { fencedTransaction, fencedUpdate, InMemoryCluster } from "holdfast";
import { debit, transaction } from "./recipe.js";

const TOKEN = 2n ** 60n + 1n; // not exact as a number
const prisma = new PrismaClient({ adapter: new PrismaPg({ connectionString: process.env.DATABASE_URL }) });
const locks = new InMemoryCluster().connect();
const balance = async (id: number) => (await prisma.wallet.findUniqueOrThrow({ where: { id } })).balance;
after(() => prisma.$disconnect());

await prisma.$executeRaw`CREATE TABLE wallets (id int PRIMARY KEY, balance int, last_fencing_token bigint)`;
await prisma.wallet.createMany({ data: [1, 2, 3].map((id) => ({ id, balance: 100 })) });

test("concurrent debits take turns, and leave the lock free", async () => {
  const results = await Promise.all([1, 2, 3, 4, 5].map(() => debit(prisma, locks, 1, 30)));
  assert.deepEqual([results.filter(Boolean).length, await balance(1), await locks.get("wallets/1")], [3, 10, null]);
});

test("a rollback undoes the write and frees the lock, and the handle is refused afterwards", async () => {
  let late = () => locks.lock("unset");
  const failing = transaction(prisma, async (_, until) => {
    const update = { add: { balance: 1 }, where: { id: 2 } };
    await locks.withLock("b", { until }, (held) => fencedUpdate(until, held, "wallets", update));
    assert.ok(await locks.get("b"));
    late = () => locks.lock("b", { until });
    throw new RangeError();
  });
  await assert.rejects(failing, RangeError);
  await assert.rejects(late(), { name: "UsageError" });
  assert.deepEqual([await balance(2), await locks.get("b")], [100, null]);
});

test("both guards refuse an older token", async () => {
  const [resource, where] = [randomUUID(), { id: 3 }];
  const update = (token: bigint) =>
    transaction(prisma, (_, it) => fencedUpdate(it, token, "wallets", { add: { balance: 1 }, where }));
  const fenced = (token: bigint) =>
    transaction(prisma, (tx, it) => {
      const work = () => tx.wallet.update({ where, data: { balance: { increment: 1 } } });
      return fencedTransaction(it, token, work, { resource, commit: false });
    });
  for (const write of [update, fenced]) {
    await write(TOKEN);
    await assert.rejects(write(TOKEN - 1n), { name: "StaleToken", newest: TOKEN });
  }
  assert.equal(await balance(3), 102);
});

test("the objects of Prisma itself are refused with the name of the recipe", async () => {
  const check = async (handle: unknown) => {
    const refusal = /^InvalidArgument.*"Prisma" in docs\/developers\/guard-reference\.md/;
    await assert.rejects(fencedUpdate(handle as never, TOKEN, "wallets", { where: { id: 1 } }), refusal);
    await assert.rejects(locks.lock("c", { until: handle as never }), refusal);
  };
  await check(prisma);
  await prisma.$transaction(check);
});
