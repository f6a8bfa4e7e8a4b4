// ClientRuntimesIT runs this with Jest, in a project that has installed the package.
/* global require, test, expect */
/* eslint-disable @typescript-eslint/no-require-imports */
const { connect, NotAcquired } = require("holdfast");

test("a lock excludes others until its work ends", async () => {
  const locks = connect([], { timeoutMs: 60_000 });
  await locks.withLock("jest", () => expect(locks.lock("jest", { waitMs: 0 })).rejects.toThrow(NotAcquired));
  expect(await locks.get("jest")).toBeNull();
  await locks.close();
}, 120_000);
