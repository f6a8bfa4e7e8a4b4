import assert from "node:assert/strict";
import { test } from "node:test";
import { InMemoryCluster, LockLost, type Client } from "holdfast";

function sendAll(locks: Client, mails: string[], send: (mail: string) => void): Promise<void> {
  return locks.withLock("newsletter", (held) => {
    for (const mail of mails) {
      held.check();
      send(mail);
    }
  });
}

test("no mail is sent after the lock has expired", async () => {
  const cluster = new InMemoryCluster();
  const sent: string[] = [];

  const sending = sendAll(cluster.connect(), ["ann", "bob"], (mail) => {
    sent.push(mail);
    cluster.expire("newsletter");
  });

  await assert.rejects(sending, LockLost);
  assert.deepEqual(sent, ["ann"]);
});
