// The locks that the program has released, and that are kept until the transaction of a fenced write ends. A waiting
// call can be part of that transaction. Node.js cannot tell that, so a kept lock delays calls only for a limited time.
import { warn, type Request } from "./request.js";

const CHECK_EVERY_MS = 100;
const MAX_DELAY_MS = 10_000;

interface Kept {
  readonly since: number;
  readonly released: Promise<unknown>;
  /** Is absent when the release has been sent. */
  release?: () => void;
}

const kept = new Map<Request, Kept>();
const waitingSince = new Map<Request, number>();
let timer: NodeJS.Timeout | undefined;

/** @internal Returns the releases of the kept locks that the request asks for. */
export function beginWait(request: Request): Promise<unknown>[] {
  waitingSince.set(request, performance.now());
  const inTheWay = [...kept].filter(([it]) => it.names.some((name) => request.names.includes(name)));
  if (inTheWay.length > 0) timer?.ref();
  return inTheWay.map(([, it]) => it.released);
}

/** @internal */
export function endWait(request: Request): void {
  waitingSince.delete(request);
  if (waitingSince.size === 0) timer?.unref();
}

/** @internal Delays `send`, which releases the lock, until `stopKeeping` is called or a call has waited too long. */
export function keep(request: Request, send: () => Promise<unknown>): void {
  let release = () => {};
  const sent = new Promise((resolve) => (release = () => resolve(send())));
  kept.set(request, { since: performance.now(), release, released: sent.finally(() => kept.delete(request)) });
  timer ??= setInterval(releaseAfterLongWaits, CHECK_EVERY_MS).unref();
}

/** @internal Releases the lock if it is kept. */
export function stopKeeping(request: Request): void {
  const it = kept.get(request);
  const release = it?.release;
  delete it?.release;
  release?.();
}

function releaseAfterLongWaits(): void {
  const [oldest] = waitingSince;
  for (const [request, { since, release }] of kept) {
    const limit = Math.min(MAX_DELAY_MS, request.ttlMs);
    if (release && oldest && performance.now() - Math.max(since, oldest[1]) > limit) {
      warn(
        `${request.title} is released although the transaction of its fenced write is still open, because a call has` +
          ` waited for ${oldest[0].title} for ${limit} ms. Take the locks around the transaction, several with one call`,
      );
      stopKeeping(request);
    }
  }
  if (kept.size > 0) return;
  clearInterval(timer);
  timer = undefined;
}
