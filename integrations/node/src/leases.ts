// The leases of a client, and their renewal.
import { setTimeout as sleep } from "node:timers/promises";
import { Unavailable } from "./errors.js";
import type { Lease, LeaseGroup } from "./lease.js";
import type { Transport } from "./nodes.js";
import { warn } from "./request.js";
import * as timing from "./timing.js";

const MAX_RENEWALS = 500; // in one request, so that long names fit
const CHECK_EVERY_MS = 1000;
const MAX_CLOCK_SHIFT_MS = 500;

type Route = Transport["route"];

/** @internal */
export class Leases implements LeaseGroup {
  readonly open = new Set<Lease>();
  readonly releases = new Set<Promise<unknown>>();
  readonly #groups = new Map<number, RenewalGroup>();
  #checks?: NodeJS.Timeout;

  constructor(readonly nodes: Transport) {}

  add(lease: Lease): void {
    this.open.add(lease);
    this.#groupOf(lease).add(lease);
    this.#checks ??= this.#startChecks();
  }

  delete(lease: Lease): void {
    this.open.delete(lease);
    this.#groupOf(lease).delete(lease);
  }

  /** The timer of a lease does not notice that the machine was suspended, or that the cluster was replaced. */
  #startChecks(): NodeJS.Timeout {
    const read = () => ({ shiftMs: Date.now() - performance.now(), clusterId: this.nodes.clusterId });
    let known = read();
    return setInterval(() => {
      const now = read();
      if (this.open.size === 0) {
        clearInterval(this.#checks);
        this.#checks = undefined;
      } else if (Math.abs(now.shiftMs - known.shiftMs) > MAX_CLOCK_SHIFT_MS || now.clusterId !== known.clusterId) {
        known = now;
        this.open.forEach((it) => it.isLive() && it.watch());
      }
    }, CHECK_EVERY_MS).unref();
  }

  #groupOf(lease: Lease): RenewalGroup {
    const shortestTtlMs = 4 ** Math.floor(Math.log2(lease.request.ttlMs) / 2);
    const group = this.#groups.get(shortestTtlMs) ?? new RenewalGroup(this.nodes, shortestTtlMs);
    this.#groups.set(shortestTtlMs, group);
    return group;
  }
}

/** Renews leases with similar TTLs, on its own connection. */
class RenewalGroup {
  readonly #members = new Set<Lease>();
  readonly #tickMs: number;
  #route?: Route;
  #isFailing = false;

  constructor(
    private readonly nodes: Transport,
    shortestTtlMs: number,
  ) {
    this.#tickMs = Math.min(shortestTtlMs / 20, 200);
  }

  add(lease: Lease): void {
    this.#members.add(lease);
    if (!this.#route) void this.#run((this.#route = this.nodes.newRoute()));
  }

  delete(lease: Lease): void {
    this.#members.delete(lease);
  }

  async #run(route: Route): Promise<void> {
    while (this.#members.size > 0) {
      const due = this.#due();
      if (due.length > 0) await this.#send(route, due);
      const pauseMs = this.#isFailing ? timing.withJitter(this.#tickMs) : this.#tickMs;
      if (due.length === 0 || this.#isFailing) await sleep(pauseMs, undefined, { ref: false });
    }
    this.#route = undefined;
    route.close();
  }

  /** Leases that are nearly due share the request. One that was refused is sent alone, when no other one is due. */
  #due(): Lease[] {
    const now = performance.now();
    const accepted = this.#oldest(now).filter((it) => it.isLive());
    if (accepted.some((it) => it.ageAt(now) >= 1 / 3)) {
      const names = accepted.reduce((n, it) => Math.max(n, it.request.names.length), 1);
      return accepted.slice(0, MAX_RENEWALS / names);
    }
    for (const it of this.#members) {
      if (it.refusedAt === undefined || now - it.refusedAt <= it.request.ttlMs / 10) continue;
      if (it.isActiveAt(now) && it.isLive()) return [it];
    }
    return [];
  }

  /** Selects the leases for one request, the oldest first. It runs often, so it does not sort them all. */
  #oldest(now: number): Lease[] {
    let [oldest, leastAge] = [[] as Lease[], 1 / 4];
    const cut = () => oldest.sort((a, b) => b.ageAt(now) - a.ageAt(now)).slice(0, MAX_RENEWALS);
    for (const it of this.#members) {
      if (it.ageAt(now) <= leastAge || it.refusedAt !== undefined || !it.isActiveAt(now)) continue;
      if (oldest.push(it) < 2 * MAX_RENEWALS) continue;
      oldest = cut();
      leastAge = oldest.at(-1)!.ageAt(now);
    }
    return cut();
  }

  async #send(route: Route, due: Lease[]): Promise<void> {
    const named = due.flatMap((lease) => lease.request.names.map((name) => ({ lease, name })));
    const holds = named.map(({ lease: { request, token }, name }) => {
      return { ownerId: request.owner, name, token, ttlMs: request.ttlMs };
    });
    const shortestTtlMs = Math.min(...due.map((it) => it.request.ttlMs));
    try {
      const { body, sent } = await this.nodes.renew(route, { holds }, shortestTtlMs);
      this.#isFailing = false;
      body.goneHolds?.forEach((position) => named[position]?.lease.lose("the cluster has ended it"));
      for (const lease of due) {
        const revoking = body.revoking?.filter((it) => named[it.hold ?? 0]?.lease === lease) ?? [];
        const notices = revoking.map((it) => it.notice ?? {});
        if (lease.isLive()) lease.extend(sent, notices);
      }
    } catch (error) {
      if (!(error instanceof Unavailable)) return this.#findRefused(route, due, error);
      if (!this.#isFailing) warn(`Cannot renew ${due.length} locks, such as ${named[0]?.name}: ${String(error)}`);
      this.#isFailing = true;
    }
  }

  /** A node refuses the whole request for one name without a permission, so the halves are sent separately. */
  async #findRefused(route: Route, due: Lease[], error: unknown): Promise<void> {
    if (due.length > 1) {
      await this.#send(route, due.slice(0, due.length >> 1));
      return this.#send(route, due.slice(due.length >> 1));
    }
    const lease = due[0]!;
    if (lease.refusedAt === undefined) warn(`Cannot renew ${lease.request.title}: ${String(error)}`);
    lease.refusedAt = performance.now();
  }
}
