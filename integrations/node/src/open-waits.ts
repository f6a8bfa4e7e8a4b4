// Limits the requests that a node keeps open until the grant. `_open_waits.py` for Python does the same.
import { readFileSync } from "node:fs";

/**
 * @internal Of calls in a queue; further ones poll. With all other requests, a client stays well below the
 * `clients.max-connections-per-address` of 500 that the manual suggests.
 */
export const MAX_OPEN_WAITS = 256;
/** @internal */
export const MAX_POLLS = 32;
const MAX_OPEN_FIRSTS = 32; // first requests that may stay open; further ones ask for an answer at once
const NEW_WAITER_MS = 5000;

/** Only Linux tells it. Node.js raises the limit as far as it may, which is enough on the other systems. */
function openFilesLimit(): number {
  try {
    return Number(/^Max open files +(\d+)/m.exec(readFileSync("/proc/self/limits", "utf8"))?.[1] ?? Infinity);
  } catch {
    return Infinity;
  }
}

/** @internal The calls that have an open request. */
export class OpenWaits {
  /** The calls in a queue that have none. */
  readonly polling = new Set<object>();
  readonly #firsts = new Set<object>();
  readonly #queued = new Set<object>();
  readonly #limit = Math.min(MAX_OPEN_WAITS, openFilesLimit() / 4);

  tryFirst(call: object): boolean {
    if (this.#firsts.size < MAX_OPEN_FIRSTS) this.#firsts.add(call);
    return this.#firsts.has(call);
  }

  /**
   * Some places are kept for new waiters, so that idle campaigns delay no busy lock. Others are kept for the first
   * waiter of each lock, which stays unused while that one polls.
   */
  tryQueued(call: object, waitedMs: number, isFirst: boolean): boolean {
    const kept = (waitedMs > NEW_WAITER_MS ? 1 / 4 : 0) + (isFirst ? 0 : 1 / 8);
    const isOpen = this.#queued.size < this.#limit * (1 - kept);
    this.polling.delete(call);
    (isOpen ? this.#queued : this.polling).add(call);
    return isOpen;
  }

  endRequest(call: object): void {
    this.#firsts.delete(call);
    this.#queued.delete(call);
  }
}
