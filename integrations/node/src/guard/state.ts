/** @internal Whether one connection is in a transaction, as its driver has last reported it. */
export class TransactionState {
  /** Is undefined before the first report. */
  isOpen?: boolean;
  readonly #callbacks: (() => void)[] = [];
  readonly #checks = new Set<() => void>();

  report(isOpen: boolean): void {
    this.isOpen = isOpen;
    if (isOpen) return;
    this.#checks.clear();
    this.#callbacks.splice(0).forEach((callback) => callback());
  }

  beforeCommit(check: () => void): void {
    if (this.isOpen) this.#checks.add(check);
  }

  /** Returns the error of a check, if the statement is a commit. The driver must then get a rollback instead. */
  refusalOf(sql: unknown): Error | undefined {
    try {
      if (this.#checks.size > 0 && /^\s*(commit|end)\b/i.test(String(sql))) this.#checks.forEach((check) => check());
      return undefined;
    } catch (error) {
      return error as Error;
    }
  }

  onEnd(callback: () => void): void {
    if (this.isOpen) this.#callbacks.push(callback);
    else callback();
  }
}
