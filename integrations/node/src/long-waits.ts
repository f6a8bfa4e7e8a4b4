// Warns of waits that may never end, because the cluster cannot see their cause.
import { warn } from "./request.js";

/** @internal After this time, a wait counts as long. The other clients have the same limit. */
export const LONG_WAIT_MS = 10_000;

const MAX_WARNINGS = 1000;
const MINUTE_MS = 60_000;

const warned = new Set<string>();
let minuteStart = -Infinity;

/** @internal Calls a function if a wait becomes long. The returned function ends the wait. */
export function onLongWait(callback: () => void): () => void {
  const timer = setTimeout(callback, LONG_WAIT_MS).unref();
  return () => clearTimeout(timer);
}

/** @internal Warns at most once a minute for each subject, because many calls can wait for one lock. */
export function warnEachMinute(subject: string, message: string): void {
  if (performance.now() - minuteStart >= MINUTE_MS) {
    warned.clear();
    minuteStart = performance.now();
  }
  if (warned.has(subject) || warned.size >= MAX_WARNINGS) return;
  warned.add(subject);
  warn(message);
}
