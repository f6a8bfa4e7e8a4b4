/** @internal Whether one connection is in a transaction, as its driver has last reported it. */
export class TransactionState {
  /** Is undefined before the first report. */
  isOpen?: boolean;
  readonly #callbacks: (() => void)[] = [];

  report(isOpen: boolean): void {
    this.isOpen = isOpen;
    if (!isOpen) this.#callbacks.splice(0).forEach((callback) => callback());
  }

  onEnd(callback: () => void): void {
    if (this.isOpen) this.#callbacks.push(callback);
    else callback();
  }
}
