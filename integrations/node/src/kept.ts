// The locks that the program has released, and that are kept until the transaction of a fenced write ends. If that
// transaction waits for a lock, keeping one can be a deadlock, so this file also decides when to release it early.
import { AsyncLocalStorage } from "node:async_hooks";
import { warn, type Request } from "./request.js";

const CHECK_EVERY_MS = 100;
const MAX_REMEMBERED = 100; // requests of one task
const ASKED_AGAIN = "the same task asks for it again";

interface Kept {
  readonly since: number;
  readonly send: () => Promise<unknown>;
  sent?: Promise<unknown>;
}

const kept = new Map<Request, Kept>();
const waits = new Map<Request, { since: number; earlier: readonly Request[] }>();
/** Node.js has no tasks. The earlier requests of the calling function and of its callers stand for one. */
const requestsOfTask = new AsyncLocalStorage<readonly Request[]>();
let timer: NodeJS.Timeout | undefined;

/** @internal Node.js tells tasks apart only in promises that are created after the first use of the storage. */
export function trackTasks(): void {
  requestsOfTask.run([], () => {});
}

/** @internal Must run before the first `await` of the call. Returns the releases that the request has to wait for. */
export function beginWait(request: Request): Promise<unknown>[] {
  const earlier = (requestsOfTask.getStore() ?? []).filter((it) => it.isHeld || waits.has(it)).slice(-MAX_REMEMBERED);
  requestsOfTask.enterWith([...earlier, request]);
  waits.set(request, { since: performance.now(), earlier });
  for (const it of earlier) if (kept.has(it) && overlap(it, request)) releaseEarly(it, ASKED_AGAIN);
  return [...kept].flatMap(([it, { sent }]) => (sent && overlap(it, request) ? [sent] : []));
}

/** @internal */
export function endWait(request: Request): void {
  waits.delete(request);
}

/** @internal Delays `send`, which releases the lock, until `stopKeeping` is called or a deadlock is possible. */
export function keep(request: Request, send: () => Promise<unknown>): void {
  kept.set(request, { since: performance.now(), send });
  timer ??= setInterval(releaseAfterLongWaits, CHECK_EVERY_MS).unref();
  for (const [it, { earlier }] of waits) {
    if (earlier.includes(request) && overlap(it, request)) return releaseEarly(request, ASKED_AGAIN);
  }
}

/** @internal Releases the lock if it is kept. */
export function stopKeeping(request: Request): void {
  const it = kept.get(request);
  if (it) it.sent ??= it.send().finally(() => kept.delete(request));
}

function overlap(one: Request, other: Request): boolean {
  return one.names.some((name) => other.names.includes(name));
}

/** Any call counts, because a function that has returned leaves no trace in the task of its caller. */
function releaseAfterLongWaits(): void {
  const [oldest] = waits;
  for (const [request, { since }] of kept) {
    if (oldest && performance.now() - Math.max(since, oldest[1].since) > request.ttlMs) {
      releaseEarly(request, `a call has waited for ${oldest[0].title} for longer than the TTL`);
    }
  }
  if (kept.size > 0) return;
  clearInterval(timer);
  timer = undefined;
}

function releaseEarly(request: Request, cause: string): void {
  if (kept.get(request)!.sent) return;
  warn(
    `${request.title} is released although the transaction of its fenced write is still open, because ${cause}.` +
      " Take the locks around the transaction, and several ones with one call",
  );
  stopKeeping(request);
}
