// What the calls of a client have found since a node has last answered. `_failures.py` for Python does the same.

const MIN_OUTAGE_MS = 2000; // a shorter one, such as an election, is not logged
const WARNING_INTERVAL_MS = 30_000;
const SILENT = "no answer yet";
const NOTE = "; holdfast: ";

/** @internal Outlives each caller, so many short calls learn as much as a long one. */
export class Failures {
  answeredAt = -Infinity;
  readonly #problems = new Map<string, string>();
  #since = Infinity;
  #warnedAt = -Infinity;

  noteAnswer(): void {
    [this.answeredAt, this.#since] = [performance.now(), Infinity];
    this.#problems.clear();
  }

  noteFailure(address: string, problem: string): void {
    if (this.#problems.size === 0) this.#since = performance.now();
    this.#problems.set(address, problem);
  }

  /**
   * Records that a caller has stopped waiting for a node, and tells whether that node is silent. A node is silent if
   * the response was already due and the client has received no response since that time.
   */
  noteSilence(address: string, due: number): boolean {
    const isSilent = this.answeredAt <= due && due <= performance.now();
    if (isSilent && !this.#problems.has(address)) this.noteFailure(address, SILENT);
    return isSilent;
  }

  /**
   * Records that an address has won a search, so that it no longer counts as silent. Other problems of the address
   * stay, because a successful status request does not show that calls succeed there.
   */
  noteStatus(address: string): void {
    if (this.#problems.get(address) === SILENT) this.#problems.delete(address);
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
    return [...this.#problems].map((it) => it.join(": ")).join("; ");
  }
}
