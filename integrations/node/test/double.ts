// The cluster in memory: the usual forms, and the faults that a test can cause.
import assert from "node:assert/strict";
import { createRequire } from "node:module";
import os from "node:os";
import { test } from "node:test";
import { InMemoryCluster } from "holdfast";
import { ttlMs, until } from "./support.js";
import { testUsualForms } from "./usual-forms.js";

const cluster = new InMemoryCluster();
testUsualForms(() => cluster.connect());

test("import and require give the same class, and two clusters share no lock", async () => {
  assert.equal(createRequire(import.meta.url)("holdfast").InMemoryCluster, InMemoryCluster);
  await using held = await cluster.connect().lock("separate");
  assert.equal(await new InMemoryCluster().connect().get(held.name), null);
});

test("a holder knows of an expiry at once, and the next waiter gets a greater token", async () => {
  const held = await cluster.connect().lockAll(["expired", "beside"], { ttlMs });
  const next = cluster.connect().lock("expired", { ttlMs });
  assert.deepEqual([cluster.expire("expired"), held.isHeld, cluster.expire("free")], [true, false, false]);
  assert.ok((await next).token > held.token);
  await assert.rejects(held.release(), { name: "LockLost" });
  assert.equal(await cluster.connect().get("beside"), null);
  assert.ok((await next).isHeld);
});

test("a holder has the notice of a revocation at once, and keeps the lock for the grace period", async () => {
  const held = await cluster.connect().lock("revoked", { ttlMs });
  assert.ok(cluster.revoke("revoked", 300_000, "repair"));
  assert.deepEqual([held.notice?.reason, held.revoked.aborted, held.isHeld], ["repair", true, true]);
  assert.ok(held.remainingMs <= 300_000);

  cluster.revoke("revoked", 50);

  await cluster.connect().withLock("revoked", () => assert.equal(held.isHeld, false));
  await assert.rejects(held.release(), /was revoked \(repair\)/);
});

test("a revocation without a grace period is a loss at once", async () => {
  const held = await cluster.connect().lock("taken", { ttlMs });
  let losses = 0;
  held.onLost(() => losses++);
  cluster.revoke("taken");
  assert.deepEqual([losses, await cluster.connect().get("taken")], [1, null]);
  assert.throws(() => cluster.revoke("taken", -1), { name: "InvalidArgument" });
});

test("a loss is reported when the machine wakes up from a suspension", async (context) => {
  const held = await new InMemoryCluster().connect().lock("a", { ttlMs });
  const [{ signal }, now, uptime] = [held, Date.now(), os.uptime()];
  context.mock.method(Date, "now", () => now + 3_600_000);
  context.mock.method(os, "uptime", () => uptime + 3600);
  const start = performance.now();
  await until(() => signal.aborted);
  assert.ok(performance.now() - start < 30_000); // the timer of the lease comes after a minute
});
