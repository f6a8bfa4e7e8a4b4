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
  const inTheWay = [...kept].filter(([it]) => overlap(it, request));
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
  for (const [request, { since, release }] of kept) {
    // A call for another lock that was waiting before, such as that of a standby, is no part of the transaction.
    const related = [...waitingSince].filter(([it, start]) => start > since || overlap(it, request));
    const [waiter] = related.find(([, start]) => performance.now() - Math.max(since, start) > MAX_DELAY_MS) ?? [];
    if (release && waiter) {
      warn(
        `${request.title} is released although the transaction of its fenced write is still open, because a call has` +
          ` waited for ${waiter.title} for 10 s. Take the locks around the transaction, several with one call`,
      );
      stopKeeping(request);
    }
  }
  if (kept.size > 0) return;
  clearInterval(timer);
  timer = undefined;
}

function overlap(one: Request, other: Request): boolean {
  return one.names.some((name) => other.names.includes(name));
}
