// A held lock with its deadline, and the renewal of all locks of a client.
import { LockLost } from "./errors.js";
import { abandonAtExit, forget } from "./exit.js";
import type { Answer, Hold, Nodes, Notice } from "./nodes.js";
import { release, warn, type Request } from "./request.js";

const MAX_RENEWALS = 500; // in one request, so that long names fit

/** The part of a lease on which a holder can rely: without 1 % for clock drift, and a margin for the signal. */
const usable = (ms: number) => ms * 0.99 - Math.min(100, ms / 20);

/** A lock that is renewed until it is released or lost. */
export class Held implements AsyncDisposable {
  readonly name: string;
  /** The fencing token. Pass it to everything that the lock protects. */
  readonly token: bigint;
  /** @internal */
  renewedAt = 0;
  /** @internal */
  deadline = 0;
  readonly #ended = new AbortController();
  readonly #leases: Leases;
  readonly #cluster: string;
  readonly #progressWithinMs: number;
  #progressAt = performance.now();
  #wallDeadline = 0;
  #isRevoked = false;
  #released?: Promise<void>;
  #timer?: NodeJS.Timeout;
  /** @internal */
  readonly request: Request;

  /** @internal */
  constructor(leases: Leases, request: Request, hold: Hold, sent: Answer["sent"], progressWithinMs: number) {
    this.name = request.name;
    this.token = BigInt(hold.token);
    this.request = request;
    this.#leases = leases;
    this.#cluster = leases.nodes.clusterId;
    this.#progressWithinMs = progressWithinMs;
    abandonAtExit(request, leases.nodes, () => this.end("the program ends"));
    this.extend(sent, hold.notice);
  }

  /** Whether the lease is certainly still running. Reads the clock, so it is right after a blocked event loop too. */
  get isHeld(): boolean {
    if (performance.now() >= this.deadline || Date.now() >= this.#wallDeadline) {
      const cause = this.isActive ? "its lease was not renewed in time" : "its holder reported no progress";
      this.lose(this.#isRevoked ? "it was revoked" : cause);
    }
    return !this.#ended.signal.aborted;
  }

  /** Is aborted with `LockLost` before another client can get the lock, and when the lock is released. */
  get signal(): AbortSignal {
    void this.isHeld;
    return this.#ended.signal;
  }

  /** Throws `LockLost` unless the lock is held. Call it before a step that cannot be fenced. */
  check(): void {
    this.signal.throwIfAborted();
  }

  /** Reports that the work continues. With `progressWithinMs`, the lock is renewed only while this is called. */
  progress(): void {
    this.#progressAt = performance.now();
  }

  /** Releases the lock, and throws `LockLost` if it was lost before. If no node answers, the lease expires. */
  release(): Promise<void> {
    return this.#released ? this.#released.catch(() => {}) : (this.#released = this.#release());
  }

  async #release(): Promise<void> {
    const wasHeld = this.isHeld;
    this.end("it was released");
    const wasKnown = await release(this.#leases.nodes, this.request, String(this.token));
    forget(this.request);
    if (!wasHeld) this.check();
    if (!wasKnown) throw this.#loss("another client has ended it");
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  /** @internal */
  get isActive(): boolean {
    return performance.now() - this.#progressAt <= this.#progressWithinMs;
  }

  /** @internal */
  extend(sent: Answer["sent"], notice: Notice | undefined): void {
    if (this.#cluster && this.#cluster !== this.#leases.nodes.clusterId) return this.lose("its cluster was replaced");
    const ms = usable(Math.min(this.request.ttlMs, notice ? Number(notice.remainingMs ?? 0) : Infinity));
    this.#isRevoked = notice !== undefined;
    this.renewedAt = sent.monotonic;
    this.deadline = sent.monotonic + ms;
    this.#wallDeadline = sent.wall + ms + 1000; // a second for corrections of the clock
    this.#watch();
  }

  #watch(): void {
    clearTimeout(this.#timer);
    const ms = Math.min(1000, Math.ceil(this.deadline - performance.now()));
    this.#timer = setTimeout(() => this.isHeld && this.#watch(), Math.max(1, ms)).unref();
  }

  /** @internal */
  lose(cause: string): void {
    // A lost lock needs no release at the exit, and the program does not have to call `release`.
    if (!this.#ended.signal.aborted) forget(this.request);
    this.end(cause);
  }

  /** @internal */
  end(cause: string): void {
    if (this.#ended.signal.aborted) return;
    clearTimeout(this.#timer);
    this.#leases.held.delete(this);
    this.#ended.abort(this.#loss(cause));
  }

  #loss(cause: string): LockLost {
    return new LockLost(`${this.name} is no longer held: ${cause}`, "LOST");
  }
}

/** @internal */
export class Leases {
  readonly held = new Set<Held>();
  #timer?: NodeJS.Timeout;
  #timerAt = Infinity;
  #isRenewing = false;
  #isFailing = false;

  constructor(readonly nodes: Nodes) {}

  add(held: Held): void {
    this.held.add(held);
    this.#renewIn(held.renewedAt + held.request.ttlMs / 3 - performance.now());
  }

  #renewIn(ms: number): void {
    if (this.#isRenewing || performance.now() + ms >= this.#timerAt) return;
    clearTimeout(this.#timer);
    this.#timerAt = performance.now() + ms;
    this.#timer = setTimeout(() => void this.#step(), Math.max(1, ms)).unref();
  }

  async #step(): Promise<void> {
    const all = [...this.held].filter((it) => it.isHeld);
    const shortest = all.reduce((ms, it) => Math.min(ms, it.request.ttlMs), Infinity);
    const age = (it: Held) => (performance.now() - it.renewedAt) / it.request.ttlMs;
    // Locks that are nearly due share the request.
    const due = all.filter((it) => it.isActive && age(it) >= 1 / 4).sort((a, b) => a.deadline - b.deadline);
    const isDue = due.some((it) => age(it) >= 1 / 3);
    this.#timerAt = Infinity;
    this.#isRenewing = true;
    // Short enough that a frozen node leaves time for the others, also for the lock with the shortest TTL.
    if (isDue) await this.#renew(due.slice(0, MAX_RENEWALS), Math.min(shortest / 5, 3000));
    this.#isRenewing = false;
    if (this.held.size > 0) this.#renewIn(isDue && !this.#isFailing ? 0 : Math.min(shortest / 20, 200));
  }

  async #renew(due: Held[], eachMs: number): Promise<void> {
    const holds = due.map(({ request, name, token }) => {
      return { ownerId: request.owner, name, token: String(token), ttlMs: request.ttlMs };
    });
    try {
      const { body, sent } = await this.nodes.call("leases/renew", { holds }, eachMs, eachMs);
      const gone = new Set(body.goneHolds);
      const notices = new Map(body.revoking?.map((it) => [it.hold ?? 0, it.notice ?? {}]));
      due.forEach((held, i) => {
        if (!held.isHeld) return;
        if (gone.has(i)) held.lose("the cluster has ended it");
        else held.extend(sent, notices.get(i));
      });
      this.#isFailing = false;
    } catch (error) {
      if (!this.#isFailing) warn(`Cannot renew ${due.length} locks, such as ${due[0]?.name}: ${String(error)}`);
      this.#isFailing = true;
    }
  }
}
