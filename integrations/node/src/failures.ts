// What the calls of a client have found since a node has last answered. `_failures.py` for Python does the same.

const MIN_OUTAGE_MS = 2000; // a shorter one, such as an election, is not logged
const WARNING_INTERVAL_MS = 30_000;
const NOTE = "; holdfast: ";

/** @internal Outlives each caller, so many short calls learn as much as a long one. */
export class Failures {
  answeredAt = -Infinity;
  readonly #problems = new Map<string, string>();
  /** By address: how long callers have waited in vain before they have left, and up to when that is counted. */
  readonly #silences = new Map<string, { ms: number; countedTo: number }>();
  #since = Infinity;
  #warnedAt = -Infinity;

  noteAnswer(): void {
    [this.answeredAt, this.#since] = [performance.now(), Infinity];
    this.#problems.clear();
    this.#silences.clear();
  }

  noteFailure(address: string, problem: string): void {
    this.#problems.set(address, problem);
    this.#silences.set(address, { ms: 0, countedTo: performance.now() });
    this.#since = Math.min(this.#since, performance.now());
  }

  /** Records that a caller has left before an answer that was due at some time. Returns the sum for the node. */
  noteSilence(address: string, due: number): number {
    const [now, before] = [performance.now(), this.#silences.get(address) ?? { ms: 0, countedTo: -Infinity }];
    const ms = before.ms + Math.max(0, now - Math.max(due, before.countedTo, this.answeredAt));
    this.#silences.set(address, { ms, countedTo: now });
    return ms;
  }

  /** Tells whether the client must now warn that it reaches none of its addresses. */
  takesWarning(addresses: number): boolean {
    const now = performance.now();
    const isOutage = this.#problems.size >= addresses && now - this.#since >= MIN_OUTAGE_MS;
    if (!isOutage || now - this.#warnedAt < WARNING_INTERVAL_MS) return false;
    this.#warnedAt = now;
    return true;
  }

  /**
   * Adds to the reason of a signal what a call was waiting for. A program can compare its error with that reason, so
   * no other error may replace it. Only the reasons that Node.js creates are changed, and only by their first call.
   */
  explain(reason: unknown, cause: string): void {
    if (!(reason instanceof DOMException) || reason.message.includes(NOTE)) return;
    const [before, failures] = [reason.message, this.toString()];
    const message = `${before}${NOTE}${cause}${failures && `; no node answers (${failures})`}`;
    const stack = reason.stack?.replace(before, () => message);
    Reflect.defineProperty(reason, "message", { value: message, configurable: true });
    Reflect.defineProperty(reason, "stack", { value: stack, configurable: true, writable: true });
  }

  toString(): string {
    const silent = [...this.#silences].filter(([, it]) => it.ms > 0).map(([it]) => [it, "no answer yet"] as const);
    return [...new Map([...silent, ...this.#problems])].map((it) => it.join(": ")).join("; ");
  }
}
