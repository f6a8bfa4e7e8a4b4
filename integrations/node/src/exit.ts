// Ends the holds and waits of a process that exits or gets a signal.
import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import type { Nodes } from "./nodes.js";
import type { Request } from "./request.js";

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
const open = new Map<Request, Nodes>();

/** A child process sends the requests. This one is blocked meanwhile, so no work continues without its lock. */
function abandonNow(): void {
  const clients = [...new Set(open.values())].map((nodes) => ({
    urls: nodes.urls.map((_, i) => nodes.urls[(nodes.current + i) % nodes.urls.length]),
    settings: nodes.settings,
    requests: [...open].filter((it) => it[1] === nodes).map((it) => it[0]),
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
  if (process.listenerCount(signal) === 1) {
    abandonNow();
    listen("off");
    process.kill(process.pid, signal);
  }
}

function listen(method: "prependListener" | "off"): void {
  const emitter: NodeJS.EventEmitter = process;
  // The last listener of the exit, because the others can still rely on a lock.
  emitter[method === "off" ? "off" : "on"]("exit", abandonNow);
  SIGNALS.forEach((signal) => emitter[method](signal, onSignal));
}

export function abandonAtExit(request: Request, nodes: Nodes): void {
  if (open.size === 0) listen("prependListener");
  open.set(request, nodes);
}

export function forget(request: Request): void {
  if (open.delete(request) && open.size === 0) listen("off");
}
