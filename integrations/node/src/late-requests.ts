// Repeats the releases and give-ups that no node has answered within the timeout. A short timeout can end during an
// election, and the next leader would then keep the lock for a whole TTL.
import { setTimeout as sleep } from "node:timers/promises";
import { Unavailable } from "./errors.js";
import * as timing from "./timing.js";

const MAX_AT_ONCE = 8;

/** Sends a request to one node, and throws `Unavailable` if that does not answer. */
type Attempt = (signal: AbortSignal) => Promise<void>;

/** @internal */
export class LateRequests {
  /** The time after which each request is dropped, in the order of arrival. */
  readonly #ends = new Map<Attempt, number>();
  readonly #closed = new AbortController();
  #isRunning = false;

  add(attempt: Attempt): void {
    if (this.#closed.signal.aborted) return;
    this.#ends.set(attempt, performance.now() + timing.LATE_REQUEST_MS);
    if (!this.#isRunning) void this.#run();
  }

  close(): void {
    this.#ends.clear();
    this.#closed.abort();
  }

  /** No request is open during a pause, so a program that has no other work ends then. */
  async #run(): Promise<void> {
    this.#isRunning = true;
    while (this.#ends.size > 0) {
      const ended = await Promise.all(this.#oldest().map((it) => this.#send(it)));
      if (ended.includes(false)) await sleep(timing.withJitter(timing.MAX_RETRY_PAUSE_MS), undefined, { ref: false });
    }
    this.#isRunning = false;
  }

  #oldest(): Attempt[] {
    const oldest: Attempt[] = [];
    for (const [attempt, end] of this.#ends) {
      if (performance.now() >= end) this.#ends.delete(attempt);
      else if (oldest.push(attempt) === MAX_AT_ONCE) break;
    }
    return oldest;
  }

  /** Returns false if the request must be repeated. */
  async #send(attempt: Attempt): Promise<boolean> {
    try {
      await attempt(this.#closed.signal);
    } catch (error) {
      if (error instanceof Unavailable) return false;
    }
    this.#ends.delete(attempt);
    return true;
  }
}
