// Limits how many calls of a client run at the same time. `_call_limit.py` of the client for Python does the same.
import { Unavailable } from "./errors.js";
import type { Failures } from "./failures.js";
import { Queue } from "./queue.js";
import { MAX_LOCAL_PAUSE_MS } from "./timing.js";
import { inLaterTurn } from "./turns.js";

/** @internal How a call waits for its permit. */
export interface Waiting {
  timeoutMs: number;
  /** Each answer to another call starts the timeout again, until the call has waited for this time. */
  maxWaitMs?: number;
  /** Urgent calls pass the others. */
  isUrgent?: boolean;
  signal?: AbortSignal;
}

/** @internal A semaphore with a FIFO queue, whose callers do not time out while other calls are answered. */
export class CallLimit {
  readonly #urgent = new Queue<() => void>();
  readonly #others = new Queue<() => void>();
  #running = 0;

  constructor(
    private readonly limit: number,
    private readonly failures: Failures,
  ) {}

  /** Runs a call when it has a permit, and passes it what is left of its timeout. */
  async run<T>(waiting: Waiting, call: (leftMs: number) => Promise<T>): Promise<T> {
    let leftMs = waiting.timeoutMs;
    if (this.#running < this.limit) this.#running++;
    else leftMs = await this.#awaitPermit(waiting);
    try {
      return await call(leftMs);
    } finally {
      const admitNext = this.#urgent.shift() ?? this.#others.shift();
      if (admitNext) admitNext();
      else this.#running--;
    }
  }

  #awaitPermit({ timeoutMs, maxWaitMs = 0, isUrgent, signal }: Waiting): Promise<number> {
    signal?.throwIfAborted();
    const [start, queue] = [performance.now(), isUrgent ? this.#urgent : this.#others];
    const lastEnd = start + Math.max(timeoutMs, maxWaitMs);
    const leftMs = () => Math.min(Math.max(start, this.failures.answeredAt) + timeoutMs, lastEnd) - performance.now();
    return new Promise((resolve, reject) => {
      let timer: NodeJS.Timeout | undefined;
      const leave = (settle: () => void) => {
        queue.delete(admit);
        clearTimeout(timer);
        signal?.removeEventListener("abort", abort);
        settle();
      };
      const admit = () => leave(() => resolve(leftMs()));
      const abort = () => leave(() => reject(signal?.reason));
      const pauseMs = () => Math.max(1, Math.min(leftMs(), MAX_LOCAL_PAUSE_MS));
      const watch = () => (timer = setTimeout(() => inLaterTurn(check), pauseMs()));
      // Runs after the event loop has read the answers that arrived while it was blocked.
      const check = () => {
        if (!queue.has(admit)) return;
        if (leftMs() > 0) watch();
        else leave(() => reject(this.#timedOut(timeoutMs)));
      };
      queue.add(admit);
      signal?.addEventListener("abort", abort);
      watch();
    });
  }

  #timedOut(timeoutMs: number): Unavailable {
    const failures = this.failures.toString();
    if (failures || performance.now() - this.failures.answeredAt >= timeoutMs) {
      return new Unavailable(`no node answers (${failures || "timed out"})`, "UNAVAILABLE");
    }
    const problem = `this call was not sent in time, because the client has ${this.limit} open calls`;
    return new Unavailable(`too many requests: ${problem}; use a longer timeoutMs or waitMs`, "UNAVAILABLE");
  }
}
