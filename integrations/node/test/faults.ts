// Tests with fake nodes, for faults that real nodes do not show on demand.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { connect, Denied, type Settings } from "holdfast";

const GRANT = { header: {}, granted: { token: "7" }, current: {} };

async function node(status: number, body: object): Promise<string> {
  const server = createServer((_, response) => {
    response.writeHead(status, { Connection: "close" }).end(JSON.stringify(body));
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Runs code in a process that holds a lock. Returns its output, and its signal or exit code. */
async function holder(code: string): Promise<string> {
  const program = `import { connect } from "holdfast";
    const held = await connect("${await node(200, GRANT)}", { timeoutMs: 60_000 }).lock("a", { ttlMs: 600_000 });
    setTimeout(() => process.exit(1), 5000);
    ${code}`;
  const child = spawn(process.execPath, ["--input-type=module", "-e", program]);
  const [output, [exitCode, signal]] = await Promise.all([text(child.stdout), once(child, "exit")]);
  return `${output}${signal ?? exitCode}`;
}

test("a later listener of the exit sees that the lock is released", async () => {
  assert.equal(await holder(`process.on("exit", () => console.log(String(held.isHeld))); process.exit()`), "false\n0");
});

test("a process that survives its own signal does not continue without its lock", async () => {
  assert.equal(await holder(`process.kill = () => true; process.emit("SIGTERM", "SIGTERM")`), "143");
});

test("a library that ends the process only as the sole listener still ends it", async () => {
  const library = `process.on("SIGTERM", () => process.listenerCount("SIGTERM") === 1 && process.exit(9))`;
  assert.equal(await holder(`${library}; process.emit("SIGTERM", "SIGTERM")`), "9");
});

test("the success of another service is not an answer", async () => {
  assert.ok(await connect([await node(200, {}), await node(200, GRANT)], { timeoutMs: 60_000 }).check("a", 7n));
});

test("the request after a denial goes to the next node", async () => {
  const locks = connect([await node(403, { reason: "WRONG_HOST" }), await node(200, GRANT)], { timeoutMs: 60_000 });
  await assert.rejects(locks.check("a", 7n), Denied);
  assert.ok(await locks.check("a", 7n));
});

test("invalid settings are reported without credentials", () => {
  assert.throws(() => connect("http://me:secret@a:1"), /endpoint is "http:\/\/\.\.\.@a:1"/);
  assert.throws(() => connect("a:1", { tlsCA: "ca.pem" } as Settings), /unknown setting tlsCA/);
});
