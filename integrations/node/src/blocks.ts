// Lets the blocks of one transaction take turns with each of its locks. A block inside another one enters at once.
import { AsyncLocalStorage } from "node:async_hooks";
import { NotAcquired } from "./errors.js";
import type { Request } from "./request.js";
import { inLaterTurn, onAbort } from "./turns.js";

/** A block waits at least this long for each other block that has its lock, even if its own limit is shorter. */
const LONG_WAIT_MS = 10_000;

const enclosing = new AsyncLocalStorage<readonly Block[]>();

/** @internal The running blocks of one transaction, by the names of their locks. */
export type RunningBlocks = Map<string, Set<Block>>;

/** @internal Returns the blocks inside which the calling code runs. */
export function enclosingBlocks(): readonly Block[] {
  const around = (enclosing.getStore() ?? []).filter((it) => it.isRunning);
  // Before version 24, Node.js gives a context only to promises that are created after the first `run`.
  return enclosing.run(around, () => around);
}

/** @internal The turn of one call with `until`. */
export class Block {
  isRunning = false;
  /** Whether code of the program has begun to use the turn. */
  #isUsed = false;
  /** The blocks that wait for the end of this one, in the order of their calls. */
  #next: Block[] = [];
  /** The blocks inside this one that are waiting. */
  readonly #waitingInside = new Set<Block>();
  #blocker?: Block;
  #blockedSince = 0;
  #settle?: (error?: unknown) => void;

  constructor(
    private readonly running: RunningBlocks,
    private readonly request: Request,
    private readonly around: readonly Block[],
  ) {}

  /** Returns when no other block has one of the locks. `waitMs` limits the wait for each block, not for all. */
  awaitTurn(waitMs: number, signals: readonly AbortSignal[]): Promise<void> | undefined {
    if (!this.#findBlocker()) return void this.#start();
    return new Promise((resolve, reject) => {
      const stops = signals.map((it) => onAbort(it, () => this.#settle?.(it.reason)));
      if (waitMs < Infinity) stops.push(this.#limitWait(Math.max(waitMs, LONG_WAIT_MS)));
      this.around.forEach((it) => it.#waitingInside.add(this));
      this.#settle = (error) => {
        this.#settle = this.#blocker = undefined;
        stops.forEach((stop) => stop());
        this.around.forEach((it) => it.#waitingInside.delete(this));
        if (error === undefined) resolve(this.#start());
        else reject(error);
      };
      const aborted = signals.find((it) => it.aborted);
      if (aborted) this.#settle(aborted.reason);
      else this.#tryAgain();
    });
  }

  /** Runs the work of `withLock` as this block. */
  run<T>(work: () => T): T {
    this.#isUsed = true;
    return enclosing.run([...this.around, this], work);
  }

  /** Ends the turn, unless `await using` takes it when the call has returned. */
  leaveUnlessUsed(): void {
    inLaterTurn(() => this.#isUsed || this.leave());
  }

  /** Makes the rest of the calling function this block. `await using` cannot wait, so it may come too late for a turn. */
  enterWithCaller(): void {
    this.#isUsed = true;
    this.#start();
    enclosing.enterWith([...enclosingBlocks(), this]);
  }

  leave(): void {
    if (!this.isRunning) return;
    this.isRunning = false;
    for (const name of this.request.names) {
      const blocks = this.running.get(name)!;
      if (blocks.delete(this) && blocks.size === 0) this.running.delete(name);
    }
    this.#next.splice(0).forEach((it) => it.#tryAgain());
  }

  /** Returns a function that ends the limit. */
  #limitWait(limitMs: number): () => void {
    const check = () => {
      const leftMs = this.#blockedSince + limitMs - performance.now();
      if (leftMs > 0) return void (timer = setTimeout(check, Math.min(leftMs, LONG_WAIT_MS)));
      const problem = `${this.request.title} was not granted in time, because another block of its transaction has it`;
      this.#settle?.(new NotAcquired(problem, "TIMED_OUT"));
    };
    let timer = setTimeout(check, LONG_WAIT_MS);
    return () => clearTimeout(timer);
  }

  #start(): void {
    this.isRunning = true;
    for (const name of this.request.names) {
      this.running.set(name, (this.running.get(name) ?? new Set<Block>()).add(this));
    }
  }

  #findBlocker(): Block | undefined {
    const isShared = (it: Block) => it.request.terms.mode === "SHARED";
    for (const name of this.request.names) {
      for (const it of this.running.get(name) ?? []) {
        if (!this.around.includes(it) && !(isShared(it) && isShared(this))) return it;
      }
    }
    return undefined;
  }

  #tryAgain(): void {
    if (!this.#settle) return;
    const blocker = this.#findBlocker();
    if (!blocker) return this.#settle();
    const cycle = this.around.length > 0 && blocker.#pathTo(this.around, new Set());
    if (cycle) {
      const problem = `${this.request.title} was not granted, because blocks of one transaction wait for each other`;
      const remedy = `take ${cycle.join(", ")} with one call, or in the same order in each block`;
      return this.#settle(new NotAcquired(`${problem}; ${remedy}`, "DEADLOCK"));
    }
    this.#blocker = blocker;
    this.#blockedSince = performance.now();
    blocker.#next.push(this);
  }

  /** Returns the locks on the way from this block to one of the others, if it waits for that one. */
  #pathTo(others: readonly Block[], seen: Set<Block>): string[] | undefined {
    if (others.includes(this)) return [this.request.title];
    if (seen.has(this)) return undefined;
    seen.add(this);
    for (const inner of this.#waitingInside) {
      const rest = inner.#blocker && inner.#blocker.#pathTo(others, seen);
      if (rest) return [this.request.title, ...rest];
    }
    return undefined;
  }
}
