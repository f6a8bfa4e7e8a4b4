// Ends the waits of a process that exits or gets a signal. It never frees a held lock: threads of Node.js and child
// processes can continue its work, and no list of them is complete.
import { constants } from "node:os";
import { Worker } from "node:worker_threads";
import type { Nodes } from "./nodes.js";
import { warn, type Request } from "./request.js";

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
const MAX_EXIT_MS = 15_000;
const open = new Map<Request, { nodes: Nodes; cancel: () => void }>();

/** The program of the thread. It is a text, because a bundler would leave out a file and rewrite a function. */
const ABANDON = `
const { clients, done } = require("node:worker_threads").workerData;
const post = (client, url, body) => new Promise((resolve, reject) => {
  const options = { ...client.tls, method: "POST", headers: client.headers, signal: AbortSignal.timeout(3000) };
  require(url.split(":")[0]).request(url, options, (answer) => {
    if (answer.statusCode === 200) resolve(require("node:stream/consumers").json(answer));
    else reject(answer.resume());
  }).on("error", reject).end(JSON.stringify(body));
});
async function call(client, path, body) {
  for (const api of client.apis) {
    const answer = await post(client, api + path, body).catch(() => {});
    if (answer) return answer;
    client.apis = [...client.apis.filter((it) => it !== api), api];
  }
}
async function abandonAll(client) {
  for (let it; (it = client.requests.pop()); ) {
    const answer = await call(client, it.path + "/give-up", { ...it.subject, tag: it.tag });
    if (!answer) return;
    if (answer.granted) await call(client, it.path + "/release", { ...it.subject, token: answer.granted.token });
  }
}
Promise.allSettled(clients.flatMap((it) => Array.from({ length: 8 }, () => abandonAll(it)))).then(() => {
  Atomics.store(done, 0, 1);
  Atomics.notify(done, 0);
});`;

/** Another thread sends the requests. The waits end first, so none takes a grant that is being returned. */
function abandonNow(): void {
  const all = [...open];
  open.clear();
  listen("off");
  all.forEach(([, it]) => it.cancel());
  try {
    const clients = [...new Set(all.map(([, it]) => it.nodes))].map((nodes) => ({
      apis: nodes.urls.map((_, i) => nodes.apiOf(nodes.route.node + i)),
      headers: nodes.headers(),
      tls: nodes.tls,
      requests: all.filter(([request, it]) => it.nodes === nodes && request.tag).map(([request]) => request),
    }));
    const done = new Int32Array(new SharedArrayBuffer(4));
    new Worker(ABANDON, { eval: true, execArgv: [], env: {}, workerData: { clients, done } }).unref();
    Atomics.wait(done, 0, 0, MAX_EXIT_MS);
  } catch (error) {
    warn(`The waiting requests stay in their queues until they expire: ${String(error)}`);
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

export function abandonAtExit(request: Request, nodes: Nodes, cancel: () => void): void {
  if (open.size === 0) listen("prependListener");
  open.set(request, { nodes, cancel });
}

/** Stops listening at once, because a listener would keep signals from ending the synchronous work that follows. */
export function forget(request: Request): void {
  if (open.delete(request) && open.size === 0) listen("off");
}
