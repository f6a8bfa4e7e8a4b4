// Ends the holds and waits of a process that exits or gets a signal.
import { spawnSync } from "node:child_process";
import { constants } from "node:os";
import { fileURLToPath } from "node:url";
import type { Nodes } from "./nodes.js";
import type { Request } from "./request.js";

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
const open = new Map<Request, { nodes: Nodes; end?: () => void }>();

/** A child process sends the requests. This one is blocked meanwhile, so no work continues without its lock. */
function abandonNow(): void {
  const all = [...open];
  // Later listeners of the exit must not see a released lock as held.
  all.forEach(([, it]) => it.end?.());
  const clients = [...new Set(all.map(([, it]) => it.nodes))].map((nodes) => ({
    urls: nodes.urls.map((_, i) => nodes.urls[(nodes.current + i) % nodes.urls.length]),
    settings: nodes.settings,
    requests: all.filter((it) => it[1].nodes === nodes).map((it) => it[0]),
  }));
  open.clear();
  spawnSync(process.execPath, [fileURLToPath(new URL("abandon.js", import.meta.url))], {
    input: JSON.stringify(clients),
    env: { ...process.env, NODE_OPTIONS: "" },
    timeout: 15_000,
  });
}

/** A program that handles the signal itself keeps running, and so keeps its locks. */
function onSignal(signal: NodeJS.Signals): void {
  // Other libraries also end the process only if they have the only listener, so they must not see this one.
  process.off(signal, onSignal);
  if (process.listenerCount(signal) > 0) {
    process.nextTick(() => open.size > 0 && process.off(signal, onSignal).prependListener(signal, onSignal));
    return;
  }
  abandonNow();
  listen("off");
  try {
    process.kill(process.pid, signal);
  } finally {
    process.exit(128 + constants.signals[signal]); // the first process of a container survives the signal
  }
}

function listen(method: "prependListener" | "off"): void {
  const emitter: NodeJS.EventEmitter = process;
  // After the present listeners of the exit, because they can still rely on a lock.
  emitter[method === "off" ? "off" : "on"]("exit", abandonNow);
  SIGNALS.forEach((signal) => emitter[method](signal, onSignal));
}

export function abandonAtExit(request: Request, nodes: Nodes, end?: () => void): void {
  if (open.size === 0) listen("prependListener");
  open.set(request, { nodes, end });
}

export function forget(request: Request): void {
  if (open.delete(request) && open.size === 0) listen("off");
}
