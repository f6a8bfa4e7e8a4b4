/** @internal A FIFO queue of distinct items, in which each operation takes constant time. */
export class Queue<T> {
  readonly #items = new Set<T>();
  /** A new iterator would have to skip all entries that were deleted from the front of the set. */
  #front?: Iterator<T>;

  get size(): number {
    return this.#items.size;
  }

  add(item: T): void {
    this.#items.add(item);
  }

  has(item: T): boolean {
    return this.#items.has(item);
  }

  delete(item: T): void {
    this.#items.delete(item);
    if (this.size === 0) this.#front = undefined;
  }

  shift(): T | undefined {
    if (this.size === 0) return undefined;
    const item = (this.#front ??= this.#items.values()).next().value as T;
    this.delete(item);
    return item;
  }
}
