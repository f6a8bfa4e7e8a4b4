// Tests with fake nodes, for faults that real nodes do not show on demand.
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import dns from "node:dns";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type IncomingMessage, type RequestListener } from "node:http";
import { createServer as createTlsServer } from "node:https";
import { createServer as createTcpServer, type AddressInfo, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { rootCertificates } from "node:tls";
import { connect, Denied, Unavailable, type LockOptions, type Settings } from "holdfast";
import { until } from "./support.js";

/** It is also the status of a node that serves. */
const GRANT = { header: {}, granted: { token: "7" }, current: {}, nodeId: "n1", serving: true };
const IDENTITY = "0123456789abcdef";
const [OWN, RESTORED, FOREIGN] = ["1".repeat(16) + IDENTITY, "2".repeat(16) + IDENTITY, "3".repeat(32)];

/** The token shows which epoch has granted a lock. */
function inCluster(clusterId: string, epoch: number): [number, object] {
  return [200, { ...GRANT, header: { clusterId }, clusterId, epoch: String(epoch), granted: { token: `${epoch + 1}` } }];
}

function node(status: number, body: object): Promise<string> {
  return scripted(() => [status, body]);
}

async function scripted(answer: (request: IncomingMessage, body: string) => [number, object]): Promise<string> {
  const server = createServer(async (request, response) => {
    const [status, body] = answer(request, await text(request));
    response.writeHead(status, { Connection: "close" }).end(JSON.stringify(body));
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Runs code in a process that holds one lock and asks for another. Returns its output, and its signal or exit code. */
async function holder(code: string, endpoint = node(200, GRANT)): Promise<string> {
  const program = `import { connect } from "holdfast";
    const locks = connect("${await endpoint}", { timeoutMs: 60_000 });
    const first = await locks.lock("a", { ttlMs: 600_000 });
    const second = locks.lock("b", { ttlMs: 600_000 });
    const timer = setTimeout(() => process.exit(1), 30_000);
    ${code}`;
  const child = spawn(process.execPath, ["--expose-gc", "--input-type=module", "-e", program]);
  const [output, [exitCode, signal]] = await Promise.all([text(child.stdout), once(child, "exit")]);
  return `${output}${signal ?? exitCode}`;
}

/** Runs a program whose request for "b" is never granted. Returns the requests that have ended holds and waits. */
async function endings(code: string): Promise<string[]> {
  const calls: string[] = [];
  const endpoint = scripted((request, body) => {
    const [action, { name }] = [request.url!.split("/").pop(), JSON.parse(body || "{}") as { name?: string }];
    calls.push(`${action} ${name}`);
    return [200, name === "b" ? { header: {}, queued: {} } : GRANT];
  });
  await holder(`await fetch("http://${await endpoint}/asked").then((it) => it.text()); ${code}`, endpoint);
  return calls.filter((it) => /^(give-up|release)/.test(it));
}

test("a known node is reached at each of its addresses while no name server answers", async (context) => {
  const port = (await node(200, GRANT)).split(":")[1];
  const addresses = ["127.0.0.2", "127.0.0.1"].map((address) => ({ address, family: 4 }));
  const lookup = context.mock.method(dns, "lookup", () => {});
  lookup.mock.mockImplementationOnce(((_name: string, _options: object, done: (...all: unknown[]) => void) =>
    done(null, addresses)) as never);

  const known = connect(`known.invalid:${port}`, { timeoutMs: 60_000 });
  while (lookup.mock.callCount() < 2) assert.equal(await known.check("a", 7n), true);
  const unknown = connect(`new.invalid:${port}`, { timeoutMs: 1000 });
  await assert.rejects(unknown.check("a", 7n), /no name server has answered for new.invalid/);
});

test("a client leaves an address of a name whose node answers, but does not serve", async (context) => {
  const port = Number((await node(200, GRANT)).split(":")[1]);
  const cutOff = createServer((_, response) => response.writeHead(503).end(JSON.stringify({ reason: "NO_LEADER" })));
  await once(cutOff.listen(port, "127.0.0.2").unref(), "listening");
  const addresses = ["127.0.0.2", "127.0.0.1"].map((address) => ({ address, family: 4 }));
  context.mock.method(dns, "lookup", ((_name: string, _options: object, done: (...all: unknown[]) => void) =>
    done(null, addresses)) as never);

  assert.equal(await connect(`shared.invalid:${port}`, { timeoutMs: 20_000 }).check("a", 7n), true);
});

test("an exit releases the grants that no block has entered, and leaves the queues", async () => {
  for (const code of [
    "process.exit()",
    `throw new Error("failed")`,
    `await locks.withLock("c", () => process.exit())`,
  ]) {
    assert.deepEqual(await endings(code), ["give-up b", "release a"], code);
  }
});

test("a signal frees no lock, nor does an exit while a child process or a thread can work", async () => {
  const child = `(await import("node:child_process")).spawn("cat")`;
  const thread = `const { Worker } = await import("node:worker_threads");
    await new Promise((online) => new Worker("setInterval(() => {}, 100)", { eval: true }).on("online", online))`;
  const exits = [child, `${child}.unref()`, thread].map((it) => `${it}; process.exit()`);
  for (const code of [`process.emit("SIGTERM", "SIGTERM")`, ...exits]) {
    assert.deepEqual(await endings(code), ["give-up b"], code);
  }
});

test("an unanswered release is repeated, but does not keep the program from ending", async () => {
  let releases = 0;
  const endpoint = await scripted(({ url }) => (url!.endsWith("/release") ? (releases++, [503, {}]) : [200, GRANT]));
  const program = `import { connect } from "holdfast";
    await connect("${endpoint}", { timeoutMs: 1000 }).withLock("a", () => {});
    setTimeout(() => process.exit(1), 20_000).unref();
    console.log("returned");
    process.stdin.resume();`;
  const child = spawn(process.execPath, ["--input-type=module", "-e", program]);
  const exit = once(child, "exit");
  await once(child.stdout, "data");
  const before = releases;
  await until(() => releases > before + 2);
  child.stdin.end();
  assert.deepEqual(await exit, [0, null]);
});

test("an exit that leaves its locks says so", async () => {
  const code = `console.warn = console.log; (await import("node:child_process")).spawn("cat"); process.exit()`;
  assert.match(await holder(code), /stay until they expire/);
});

test("a later listener of the exit sees that a lock is released", async () => {
  const code = `process.on("exit", () => console.log(String(first.isHeld))); process.exit()`;
  assert.equal(await holder(code), "false\n0");
});

test("after a normal end, all listeners of the exit can rely on a lock", async () => {
  const code = `timer.unref(); process.on("exit", () => console.log(String(first.isHeld)))`;
  assert.equal(await holder(code), "true\n0");
});

test("a grant that was dropped causes a warning", async () => {
  const code = `process.on("warning", (it) => it.message.startsWith("c is renewed") && process.exit(7));
    await Promise.race([locks.lock("c", { ttlMs: 600_000 }), null]);
    setInterval(() => first.isHeld && gc(), 20)`;
  assert.equal(await holder(code), "7");
});

test("a program that continues after its exit event gets no grant that was returned", async () => {
  const code = `second.then(() => console.log("granted"), (it) => console.log(it.reason)).then(() => process.exit(0));
    process.emit("exit", 0)`;
  assert.equal(await holder(code), "CANCELLED\n0");
});

test("no listener delays a signal after the grant", async () => {
  const code = `await second; console.log(String(process.listenerCount("SIGTERM"))); process.exit()`;
  assert.equal(await holder(code), "0\n0");
});

test("a process that survives its own signal does not continue without its place in the queue", async () => {
  assert.equal(await holder(`process.kill = () => true; process.emit("SIGTERM", "SIGTERM")`), "143");
});

test("a library that ends the process only as the sole listener still ends it", async () => {
  const library = `process.on("SIGTERM", () => process.listenerCount("SIGTERM") === 1 && process.exit(9))`;
  assert.equal(await holder(`${library}; process.emit("SIGTERM", "SIGTERM")`), "9");
});

test("a token file can have comments, but no UTF-16", async (context) => {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-"));
  context.after(() => rmSync(folder, { recursive: true }));
  const content = "# für den Shop\r\nfirst#token # Jürgen\r\nsecond\r\n";
  const accessTokenFile = join(folder, "token");
  const sent: unknown[] = [];
  const endpoint = await scripted((request) => {
    sent.push(request.headers.authorization);
    return [200, GRANT];
  });
  for (const bytes of [Buffer.from(content), Buffer.from(content, "latin1"), Buffer.from(`\ufeff${content}`)]) {
    writeFileSync(accessTokenFile, bytes);
    await connect(endpoint, { accessTokenFile, timeoutMs: 60_000 }).check("a", 7n);
  }
  assert.deepEqual(new Set(sent), new Set(["Bearer first#token"]));
  writeFileSync(accessTokenFile, `\ufeff${content}`, "utf16le");
  assert.throws(() => connect(endpoint, { accessTokenFile }), /UTF-8/);
});

test("the previous token is sent while its file is being replaced", async (context) => {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-"));
  context.after(() => rmSync(folder, { recursive: true }));
  let sent: unknown;
  const endpoint = await scripted((request) => {
    sent = request.headers.authorization;
    return [200, GRANT];
  });
  const accessTokenFile = join(folder, "token");
  writeFileSync(accessTokenFile, "old");
  const locks = connect(endpoint, { accessTokenFile, timeoutMs: 60_000 });
  for (const content of ["", "new"]) {
    writeFileSync(accessTokenFile, content);
    await locks.check("a", 7n);
    assert.equal(sent, `Bearer ${content || "old"}`);
  }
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
  assert.throws(() => connect("http://me:secret@a:1"), (error: Error) => /is not shown/.test(error.message) && !error.message.includes("secret"));
  assert.throws(() => connect("a:1", { tlsCA: "ca.pem" } as Settings), /unknown setting tlsCA/);
});

test("options in the form of other libraries are refused", async () => {
  await assert.rejects(connect("a:1").lock("a", 60_000 as LockOptions), /must be an object, as in \{ ttlMs/);
  await assert.rejects(connect("a:1").tryWithLock("a", 60_000 as LockOptions, () => {}), /must be an object/);
});

test("the lease time does not come from a node that is catching up", async () => {
  let acquire = "";
  const address = await scripted(({ url }, body) => {
    if (url === "/v1/node") return [200, { nodeId: "n1", serving: false, leaseTime: "1" }];
    acquire = body;
    return [200, url === "/v1/members" ? { header: { leaseTime: "90" } } : GRANT];
  });
  await connect(address, { timeoutMs: 60_000 }).lease("a", { ttlMs: 600_000 });
  assert.equal(JSON.parse(acquire).tag.issuedAt, "90");
});

test("a client changes only to a higher epoch of its cluster, and loses its locks", async () => {
  let [answer, requests] = [inCluster(OWN, 5), 0];
  await using locks = connect(await scripted(() => (requests++, answer)), { timeoutMs: 60_000 });
  const held = await locks.lock("a", { ttlMs: 600_000 });
  answer = inCluster(FOREIGN, 9);
  const next = locks.lease("b", { ttlMs: 600_000 });
  for (const other of [inCluster(FOREIGN, 9), inCluster(RESTORED, 4)]) {
    [answer, requests] = [other, 0];
    await until(() => requests > 2);
    assert.ok(held.isHeld);
  }
  answer = inCluster(RESTORED, 6);
  assert.equal(await next, 7n);
  assert.throws(() => held.check(), /restored from a backup/);
});

test("a new client takes a lock only from the highest epoch of one cluster", async () => {
  const [old, restored, foreign] = await Promise.all([
    node(...inCluster(OWN, 0)),
    node(...inCluster(RESTORED, 6)),
    node(...inCluster(FOREIGN, 9)),
  ]);
  const token = async (endpoints: string[], clusterIdentity?: string) =>
    connect(endpoints, { clusterIdentity, timeoutMs: 60_000 }).lease("a", { ttlMs: 600_000 });
  assert.deepEqual([await token([old, restored]), await token([foreign, old], IDENTITY)], [7n, 1n]);
  await assert.rejects(token([old, foreign]), /one cluster only/);
  await assert.rejects(token([foreign], IDENTITY), /not to 0123456789abcdef/);
  await assert.rejects(token([old], "prod"), /16 digits/);
});

/** A server that keeps its connections open. Returns its address, and the connection of each request. */
async function keptAlive(listener: RequestListener): Promise<[string, Socket[]]> {
  const sockets: Socket[] = [];
  const server = createServer((request, response) => (sockets.push(request.socket.unref()), listener(request, response)));
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return [`127.0.0.1:${(server.address() as AddressInfo).port}`, sockets];
}

test("a renewal passes silent addresses, and asks a load balancer again on a new connection", async () => {
  const renewals: Socket[] = [];
  const [balancer] = await keptAlive(({ url, socket }, response) => {
    if (url!.endsWith("/renew")) renewals.push(socket);
    if (socket !== renewals[0]) response.end(JSON.stringify(GRANT));
  });
  const [silent, asked] = await keptAlive(() => {});
  await using locks = connect([balancer, silent], { timeoutMs: 60_000 });
  const held = await locks.lock("a");
  await until(() => renewals.length >= 3);
  assert.ok(held.isHeld);
  assert.ok(asked.length >= 2);
  assert.notEqual(renewals[1], renewals[0]);
});

test("a connection is not used after an interim or foreign answer", async () => {
  for (const kind of ["usual", "interim", "foreign"]) {
    const [address, sockets] = await keptAlive((_, response) => {
      if (kind === "interim") response.writeEarlyHints({ link: "</a>; rel=preload" });
      response.end(JSON.stringify(kind === "foreign" && sockets.length === 1 ? {} : GRANT));
    });
    await using locks = connect(address, { timeoutMs: 60_000 });
    await locks.check("a", 7n);
    assert.equal(sockets[0] === sockets[1], kind === "usual", kind);
  }
});

test("the reason of a signal stays the error, and says what its first call was waiting for", async () => {
  const waiting = { ...GRANT, granted: undefined, waiting: { holder: { ownerLabel: "worker-7" } } };
  const [cancel, own] = [new AbortController(), new Error("own")];
  let acquires = 0;
  const address = await scripted(({ url }) => {
    if (url!.endsWith("acquire") && ++acquires === 2) cancel.abort();
    return [200, waiting];
  });
  await using locks = connect(address, { timeoutMs: 60_000 });

  await assert.rejects(locks.lock("a", { signal: cancel.signal }), (it) => it === cancel.signal.reason);

  const reason = cancel.signal.reason as DOMException;
  assert.equal(reason.name, "AbortError");
  for (const text of [reason.message, reason.stack!]) assert.match(text, /; holdfast: a is locked by worker-7/);
  await assert.rejects(locks.lock("a", { signal: AbortSignal.abort(own) }), { message: "own" });
});

test("the first call of a program passes a silent node", async (context) => {
  const silent = createServer(() => {});
  context.after(() => silent.closeAllConnections());
  await once(silent.listen(0, "127.0.0.1").unref(), "listening");
  await using locks = connect([`127.0.0.1:${(silent.address() as AddressInfo).port}`, await node(200, GRANT)]);
  const held = await locks.lock("a", { ttlMs: 600_000, signal: AbortSignal.timeout(2900) });
  assert.equal(held.token, 7n);
});

test("a crowd of waiters stays below the suggested limit of connections", async () => {
  const [count, requests] = [600, new Map<string, number>()];
  let open = 0;
  const server = createServer(async (request, response) => {
    const { name, blockMs } = JSON.parse((await text(request)) || "{}");
    if (blockMs) requests.set(name, (requests.get(name) ?? 0) + 1);
    if (blockMs > 250) open++;
    else response.end(JSON.stringify({ header: {}, waiting: {}, serving: true }));
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  const locks = connect(`127.0.0.1:${(server.address() as AddressInfo).port}`, { timeoutMs: 60_000 });
  const calls = Promise.allSettled(Array.from({ length: count }, (_, i) => locks.lock(`${i}`, { ttlMs: 600_000 })));
  await until(() => requests.size === count && [...requests.values()].every((it) => it >= 2));
  const most = open;
  await Promise.all([locks.close(), calls]);
  assert.ok(most > 100 && most < 400, `${most} open requests`);
});

test("an authority in a pipe is read only once", async () => {
  const program = `import { connect } from "holdfast";
    process.on("warning", (it) => console.log(it.message));
    await connect("${await node(200, GRANT)}", { tlsCa: "/dev/stdin", timeoutMs: 100 }).get("a").catch(() => {});`;
  const script = 'echo "$1" | "$2" --input-type=module -e "$3"';
  const child = spawn("sh", ["-c", script, "sh", rootCertificates[0]!, process.execPath, program]);
  assert.deepEqual(await Promise.all([text(child.stdout), once(child, "exit")]), ["", [0, null]]);
});

test("the next attempt continues a handshake that waits at the node", async (context) => {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-"));
  context.after(() => rmSync(folder, { recursive: true }));
  const [tlsCa, key] = [join(folder, "node.pem"), join(folder, "node.key")];
  const options = "req -x509 -newkey rsa:2048 -nodes -subj /CN=node -addext subjectAltName=IP:127.0.0.1";
  execFileSync("openssl", [...options.split(" "), "-out", tlsCa, "-keyout", key], { stdio: "ignore" });
  const secure = createTlsServer({ cert: readFileSync(tlsCa), key: readFileSync(key) }, (_, response) =>
    response.end(JSON.stringify(GRANT)),
  );
  const waiting: Socket[] = [];
  const server = createTcpServer({ pauseOnConnect: true }, (socket) => waiting.push(socket));
  context.after(() => waiting.forEach((it) => it.destroy()));
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  await using locks = connect(`127.0.0.1:${(server.address() as AddressInfo).port}`, { tlsCa, timeoutMs: 1500 });

  await assert.rejects(locks.check("a", 7n), Unavailable);
  assert.equal(waiting.length, 1);

  secure.emit("connection", waiting[0]);
  assert.ok(await locks.check("a", 7n));
});

/** A node that answers a request when the test calls its entry of `open`. It records the paths of all requests. */
async function slowNode() {
  const [open, paths]: [(() => void)[], string[]] = [[], []];
  const server = createServer((request, response) => {
    paths.push(request.url!);
    const answer = () => response.end(JSON.stringify(GRANT));
    if (request.url!.includes("check")) open.push(answer);
    else answer();
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return { open, paths, address: `127.0.0.1:${(server.address() as AddressInfo).port}` };
}

test("callers wait beyond the default timeout while calls are answered, and a release passes them", async (context) => {
  const { open, paths, address } = await slowNode();
  await using locks = connect(address);
  const held = await locks.lock("a", { ttlMs: 600_000 });
  const checks = Array.from({ length: 70 }, (_, i) => locks.check(`lock-${i}`, 7n));
  await until(() => open.length >= 64);
  const [released, sent] = [held.release(), paths.length];

  const realNow = performance.now.bind(performance);
  context.mock.method(performance, "now", () => realNow() + 30_000);
  open.shift()!();
  await released;

  const later = () => paths.slice(sent).filter((it) => it !== "/v1/node"); // that one asks for the members
  assert.equal(later()[0], "/v1/lock/release");
  await until(() => (open.splice(0).forEach((answer) => answer()), later().length >= 7));
  assert.ok((await Promise.all(checks)).every(Boolean));
});

test("a step of the wall clock ends no lock", async (context) => {
  await using locks = connect(await node(200, GRANT), { timeoutMs: 60_000 });
  const [held, later] = [await locks.lock("a", { ttlMs: 600_000 }), Date.now() + 3_600_000];
  context.mock.method(Date, "now", () => later);
  assert.ok(held.isHeld);
});
