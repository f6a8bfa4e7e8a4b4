// Ends the waits of a process that exits or gets a signal. An exit also releases the grants that no block has entered,
// unless their work can continue. A signal releases none: a listener would keep it from ending synchronous work.
import type { ChildProcess } from "node:child_process";
import { subscribe } from "node:diagnostics_channel";
import { constants } from "node:os";
import { Worker } from "node:worker_threads";
import { Nodes, type Transport } from "./nodes.js";
import { warn, type Request } from "./request.js";

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
const MAX_EXIT_MS = 15_000;
const open = new Map<Request, { nodes: Nodes; cancel: () => void }>();
const grants = new Map<Request, { nodes: Nodes; end: () => string | undefined }>();
/** The active resources that continue beside the listeners of the exit: child processes and file operations. */
const STILL_WORKING = /^(ProcessWrap|FSReq)/;
/** Node.js has no list of its threads. */
const threads = new Set<Worker>();
process.on("worker", (thread) => threads.add(thread.once("exit", () => threads.delete(thread))));
/** The active resources lack a child process after its `unref()`. */
const children = new Set<ChildProcess>();
subscribe("child_process", (message) => {
  const child = (message as { process: ChildProcess }).process;
  children.add(child.once("close", () => children.delete(child)));
});

/** The program of the thread. It is a text, because a bundler would leave out a file and rewrite a function. */
const ABANDON = `
const { clients, done } = require("node:worker_threads").workerData;
const send = ({ addresses, servername }, url, options, body) => new Promise((resolve, reject) => {
  const lookup = addresses.length > 0 ? (_name, _options, found) => process.nextTick(found, null, addresses) : undefined;
  const all = { ...options, ...(servername && { servername }), lookup, autoSelectFamily: true };
  require(url.split(":")[0]).request(url, { ...all, signal: AbortSignal.timeout(3000) }, (answer) => {
    if ([200, 409].includes(answer.statusCode)) resolve(require("node:stream/consumers").json(answer));
    else reject(answer.resume());
  }).on("error", reject).end(body);
});
async function post(client, api, path, body) {
  return send(api, api.url + path, { ...client.tls, method: "POST", headers: client.headers }, JSON.stringify(body));
}
async function call(client, path, body) {
  for (const api of client.apis) {
    const answer = await post(client, api, path, body).catch(() => {});
    if (answer) return answer;
    client.apis = [...client.apis.filter((it) => it !== api), api];
  }
}
async function abandonAll(client) {
  for (let it; (it = client.requests.pop()); ) {
    const { path, subject, tag, token } = it;
    const answer = token ? { granted: { token } } : await call(client, path + "/give-up", { ...subject, tag });
    if (!answer) return;
    if (answer.granted && !(await call(client, path + "/release", { ...subject, token: answer.granted.token }))) return;
  }
}
Promise.allSettled(clients.flatMap((it) => Array.from({ length: 8 }, () => abandonAll(it)))).then(() => {
  Atomics.store(done, 0, 1);
  Atomics.notify(done, 0);
});`;

/** The waits end first, so none takes a grant that is being returned. */
function abandonNow(): void {
  const all = [...open];
  open.clear();
  listen("off");
  all.forEach(([, it]) => it.cancel());
  sendNow(all.filter(([request]) => request.tag).map(([request, { nodes }]) => ({ nodes, request })));
}

function releaseNow(): void {
  const hasChild = [...children].some((it) => it.pid !== undefined && it.exitCode === null && it.signalCode === null);
  if (hasChild || threads.size > 0 || process.getActiveResourcesInfo().some((it) => STILL_WORKING.test(it))) {
    // Node.js prints no process warning during the exit.
    console.warn(
      "holdfast: the locks of this program stay until they expire, because a thread, a child process or a file" +
        " operation can still be working. To free them at once, await close() before the exit.",
    );
    return;
  }
  const all = [...grants].map(([request, { nodes, end }]) => ({ nodes, request, token: end() }));
  all.forEach((it) => it.token && forgetGrant(it.request));
  sendNow(all.filter((it) => it.token));
}

function onNormalEnd(): void {
  threads.clear(); // the program does not wait for the remaining ones, such as that of a logger
  process.off("exit", releaseNow).on("exit", releaseNow); // the other listeners can still rely on a lock
}

/** Another thread sends the requests, because the event loop of this one has ended. */
function sendNow(all: { nodes: Nodes; request: Request; token?: string }[]): void {
  if (all.length === 0) return;
  try {
    const clients = [...new Set(all.map((it) => it.nodes))].map((nodes) => ({
      apis: nodes.addresses.inOrder().map((it) => nodes.targetOf(it)),
      headers: nodes.headers(),
      tls: nodes.tls.current().pem,
      requests: all.filter((it) => it.nodes === nodes).map(({ request, token }) => ({ ...request, token })),
    }));
    const done = new Int32Array(new SharedArrayBuffer(4));
    new Worker(ABANDON, { eval: true, execArgv: [], env: {}, workerData: { clients, done } }).unref();
    Atomics.wait(done, 0, 0, MAX_EXIT_MS);
  } catch (error) {
    warn(`The locks and the waiting requests of this program stay until they expire: ${String(error)}`);
  }
}

/** A program that handles the signal itself keeps running, and so keeps its places in the queues. */
function onSignal(signal: NodeJS.Signals): void {
  // Other libraries also end the process only if they have the only listener, so they must not see this one.
  process.off(signal, onSignal);
  if (process.listenerCount(signal) > 0) {
    process.nextTick(() => open.size > 0 && process.off(signal, onSignal).prependListener(signal, onSignal));
    return;
  }
  abandonNow();
  try {
    process.kill(process.pid, signal);
  } finally {
    process.exit(128 + constants.signals[signal]); // the first process of a container survives the signal
  }
}

function listen(method: "prependListener" | "off"): void {
  const emitter: NodeJS.EventEmitter = process;
  emitter[method]("exit", abandonNow);
  SIGNALS.forEach((signal) => emitter[method](signal, onSignal));
}

export function abandonAtExit(request: Request, nodes: Transport, cancel: () => void): void {
  if (!(nodes instanceof Nodes)) return;
  if (open.size === 0) listen("prependListener");
  open.set(request, { nodes, cancel });
}

/** Stops listening at once, because a listener would keep signals from ending the synchronous work that follows. */
export function forget(request: Request): void {
  if (open.delete(request) && open.size === 0) listen("off");
}

/** `end` tells the program and returns the token, or returns nothing if the lock must stay. */
export function releaseAtExit(request: Request, nodes: Transport, end: () => string | undefined): void {
  if (!(nodes instanceof Nodes)) return; // a cluster in memory ends with the process
  if (grants.size === 0) process.on("exit", releaseNow).on("beforeExit", onNormalEnd);
  grants.set(request, { nodes, end });
}

export function forgetGrant(request: Request): void {
  if (grants.delete(request) && grants.size === 0) process.off("exit", releaseNow).off("beforeExit", onNormalEnd);
}
