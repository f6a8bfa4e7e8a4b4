// The locks of a cluster in memory. It answers the requests of the client as the HTTP port of a node does.
import { InvalidArgument } from "../errors.js";
import type { Body, Hold, WireNotice } from "../nodes.js";

const MAX_NAME_BYTES = 512;

interface Want {
  name: string;
  terms: { mode: string; value: string; capacity?: number; permits?: number };
}

/** @internal The fields of all requests that the client sends. */
export interface Fields extends Want {
  wants?: Want[];
  owner: string;
  ownerLabel: string;
  ttlMs: number;
  waitMs: number;
  blockMs: number;
  token: string;
  holds: { ownerId: string; name: string }[];
}

/** One name of a granted request. */
interface Entry extends Want {
  request: Fields;
  token: string;
  deadline: number;
  revocation?: { reason: string; at: number };
}

const wantsOf = (request: Fields): Want[] => request.wants ?? [request];
const endOf = (entry: Entry) => Math.min(entry.deadline, entry.revocation?.at ?? Infinity);

/** @internal Each request has its own owner, which therefore identifies it. */
export class LockTable {
  /** Grows with each change of a holder. */
  index = 0;
  #entries: Entry[] = [];
  #lastToken = 1000; // so that a test can use a lower one as a stale token
  /** The waiting requests by owner, in the order of their arrival. */
  readonly #queue = new Map<string, { request: Fields; deadline: number }>();
  readonly #listeners = new Set<() => void>();

  async acquire(request: Fields, signal?: AbortSignal): Promise<Body> {
    wantsOf(request).forEach(checkWant);
    this.#advance();
    const isKnown = this.#queue.has(request.owner) || this.#entriesOf(request.owner).length > 0;
    const refusal = isKnown ? undefined : this.#enqueue(request);
    if (refusal) return { notGranted: refusal };
    const place = this.#queue.get(request.owner);
    const until = Math.min(performance.now() + request.blockMs, place?.deadline ?? Infinity);
    await this.awaitChange(() => !this.#queue.has(request.owner), until, signal);

    const own = this.#entriesOf(request.owner);
    own.forEach((it) => (it.deadline = performance.now() + request.ttlMs));
    if (own[0]) return { granted: { ...holdOf(own[0]), holds: own.map(holdOf) } };
    if (place && performance.now() < place.deadline) return { waiting: { holder: this.#blocker(request) } };
    this.#leave(request.owner);
    return { ended: { how: "TIMED_OUT" } };
  }

  giveUp({ owner }: Fields): Body {
    const [own] = this.#entriesOf(owner);
    this.#leave(owner);
    return own ? { granted: holdOf(own) } : {};
  }

  release({ owner }: Fields): Body {
    this.#advance();
    return this.#remove((it) => it.request.owner === owner).length > 0 ? {} : { notHeld: {} };
  }

  renew({ holds }: Fields): Body {
    this.#advance();
    const answer: Required<Pick<Body, "goneHolds" | "revoking">> = { goneHolds: [], revoking: [] };
    holds.forEach(({ ownerId, name }, hold) => {
      const entry = this.#entriesOf(ownerId).find((it) => it.name === name);
      if (!entry) return void answer.goneHolds.push(hold);
      entry.deadline = performance.now() + entry.request.ttlMs;
      if (entry.revocation) answer.revoking.push({ hold, notice: noticeOf(entry) });
    });
    return answer;
  }

  get(name: string): Body {
    this.#advance();
    const holders = this.#holders(name).map(holdOf);
    const waiterCount = this.#waiting(name).length;
    return holders.length + waiterCount > 0 ? { lock: { holders, waiterCount } } : {};
  }

  /** Ends all holds of a name, and returns their owners. */
  expire(name: string): string[] {
    this.#advance();
    return this.#remove((it) => it.name === name).map((it) => it.request.owner);
  }

  /** Ends all holds of a name after a grace period, and returns their notices by owner. */
  revoke(name: string, graceMs: number, reason: string): Map<string, WireNotice> {
    this.#advance();
    const holders = this.#holders(name);
    for (const it of holders) {
      it.revocation = { reason, at: Math.min(performance.now() + graceMs, it.revocation?.at ?? Infinity) };
    }
    const notices = new Map(holders.map((it) => [it.request.owner, noticeOf(it)!]));
    this.#advance();
    this.#notify(); // a waiter has to wake up earlier
    return notices;
  }

  /** Returns when the condition is true, or at the given time. Leases expire meanwhile. */
  async awaitChange(isDone: () => boolean, until: number, signal?: AbortSignal): Promise<void> {
    while (!isDone() && performance.now() < until && !signal?.aborted) {
      const next = this.#entries.reduce((time, it) => Math.min(time, endOf(it)), until);
      await new Promise<void>((resolve) => {
        const wake = () => {
          clearTimeout(timer);
          this.#listeners.delete(wake);
          signal?.removeEventListener("abort", wake);
          resolve();
        };
        const timer = setTimeout(wake, Math.ceil(next - performance.now()));
        this.#listeners.add(wake);
        signal?.addEventListener("abort", wake);
      });
      this.#advance();
    }
  }

  #enqueue(request: Fields): Body["notGranted"] {
    for (const { name, terms } of wantsOf(request)) {
      const other = this.#holders(name)[0] ?? this.#waiting(name)[0];
      const capacity = other?.terms.capacity;
      if (other && capacity !== terms.capacity) return { reason: "OTHER_KIND", name, capacity };
    }
    const deadline = request.waitMs < 0 ? Infinity : performance.now() + request.waitMs;
    this.#queue.set(request.owner, { request, deadline });
    this.#grant();
    if (request.waitMs !== 0 || !this.#queue.delete(request.owner)) return undefined;
    return { reason: "HELD", holder: this.#blocker(request) };
  }

  #leave(owner: string): void {
    if (this.#queue.delete(owner)) this.#grant();
  }

  #advance(): void {
    const now = performance.now();
    this.#remove((it) => endOf(it) <= now);
  }

  #remove(isEnded: (entry: Entry) => boolean): Entry[] {
    const ended = this.#entries.filter(isEnded);
    if (ended.length === 0) return ended;
    this.#entries = this.#entries.filter((it) => !isEnded(it));
    this.#notify();
    this.#grant();
    return ended;
  }

  /** A request never overtakes an earlier one that waits for one of its names. */
  #grant(): void {
    const awaited = new Set<string>();
    for (const { request } of this.#queue.values()) {
      const wants = wantsOf(request);
      if (wants.some((it) => awaited.has(it.name) || !this.#fits(it))) {
        wants.forEach((it) => awaited.add(it.name));
        continue;
      }
      const [token, deadline] = [String(++this.#lastToken), performance.now() + request.ttlMs];
      this.#entries.push(...wants.map(({ name, terms }) => ({ name, terms, request, token, deadline })));
      this.#queue.delete(request.owner);
      this.#notify();
    }
  }

  #fits({ name, terms }: Want): boolean {
    const holders = this.#holders(name);
    if (terms.mode === "SHARED") return holders.every((it) => it.terms.mode === "SHARED");
    if (terms.capacity === undefined) return holders.length === 0;
    return holders.reduce((sum, it) => sum + it.terms.permits!, terms.permits!) <= terms.capacity;
  }

  #blocker(request: Fields): Hold | undefined {
    const [entry] = wantsOf(request).flatMap((it) => this.#holders(it.name));
    return entry && holdOf(entry);
  }

  #notify(): void {
    this.index++;
    [...this.#listeners].forEach((wake) => wake());
  }

  #holders(name: string): Entry[] {
    return this.#entries.filter((it) => it.name === name);
  }

  #waiting(name: string): Want[] {
    return [...this.#queue.values()].flatMap((it) => wantsOf(it.request)).filter((it) => it.name === name);
  }

  #entriesOf(owner: string): Entry[] {
    return this.#entries.filter((it) => it.request.owner === owner);
  }
}

function checkWant({ name, terms: { capacity = 1, permits = 1 } }: Want): void {
  const bytes = Buffer.byteLength(name);
  if (bytes === 0 || bytes > MAX_NAME_BYTES) {
    throw invalid(`name has ${bytes} bytes; it must have 1 to ${MAX_NAME_BYTES}`);
  }
  if (!Number.isInteger(capacity) || !Number.isInteger(permits) || permits < 1 || permits > capacity) {
    throw invalid(
      `permits is ${permits} and capacity ${capacity}; they must be integers, with 1 <= permits <= capacity`,
    );
  }
}

function invalid(message: string): InvalidArgument {
  return new InvalidArgument(message, "INVALID_FIELD");
}

const msUntil = (time: number) => String(Math.max(0, Math.floor(time - performance.now())));

function noticeOf({ revocation }: Entry): WireNotice | undefined {
  return revocation && { reason: revocation.reason, by: "test", remainingMs: msUntil(revocation.at) };
}

function holdOf(entry: Entry): Hold {
  const { name, token, terms } = entry;
  const { ownerLabel } = entry.request;
  return { name, token, terms, ownerLabel, remainingMs: msUntil(endOf(entry)), notice: noticeOf(entry) };
}
