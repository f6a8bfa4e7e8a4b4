// ClientRuntimesIT runs this with Jest, in a project that has installed the package.
/* global require, test, expect */
/* eslint-disable @typescript-eslint/no-require-imports */
const { connect, InMemoryCluster, LockLost, NotAcquired } = require("holdfast");

test("a lock excludes others until its work ends, and a test can expire one in memory", async () => {
  const locks = connect([], { timeoutMs: 60_000 });
  await locks.withLock("jest", () => expect(locks.lock("jest", { waitMs: 0 })).rejects.toThrow(NotAcquired));
  expect(await locks.get("jest")).toBeNull();
  await locks.close();

  const cluster = new InMemoryCluster();
  await expect(cluster.connect().withLock("jest", () => cluster.expire("jest"))).rejects.toThrow(LockLost);
}, 120_000);
