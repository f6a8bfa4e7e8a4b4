/// <reference lib="esnext.disposable" preserve="true" />
// A cluster in memory, for the unit tests of an application.
import { MAX_TTL_MS } from "../acquire.js";
import { CallLimit } from "../call-limit.js";
import { Client } from "../client.js";
import { millis } from "../errors.js";
import { Failures } from "../failures.js";
import { LateRequests } from "../late-requests.js";
import type { Lease } from "../lease.js";
import { Leases } from "../leases.js";
import { MAX_CALLS, readClocks, type Answer, type Body, type Limits, type Transport } from "../nodes.js";
import { LockTable, type Fields } from "./table.js";

const MAX_EVENT_WAIT_MS = 5000;

/** A cluster that needs no node and no network. Its clients are real ones, and contend for its locks. */
export class InMemoryCluster {
  readonly #table = new LockTable();
  readonly #clients: Leases[] = [];

  /** Creates one more client. It reads no settings from the environment. */
  connect(): Client {
    const transport = new MemoryTransport(this.#table);
    const leases = new Leases(transport);
    this.#clients.push(leases);
    return new Client(transport, leases);
  }

  /**
   * Ends the leases of all holders of a lock, as if they had been frozen. They know it when the call returns.
   *
   * @returns whether the lock had a holder
   */
  expire(name: string): boolean {
    const owners = this.#table.expire(name);
    owners.forEach((owner) => this.#leaseOf(owner)?.lose("the cluster has ended it"));
    return owners.length > 0;
  }

  /**
   * Takes a lock away from all its holders after a grace period, as an operator does. They have the notice when the
   * call returns. Without a grace period, they have also lost the lock.
   *
   * @returns whether the lock had a holder
   */
  revoke(name: string, graceMs = 0, reason = "revoked by the test"): boolean {
    const notices = this.#table.revoke(name, millis("graceMs", graceMs, 0, MAX_TTL_MS), reason);
    notices.forEach((notice, owner) => this.#leaseOf(owner)?.announce(notice));
    return notices.size > 0;
  }

  #leaseOf(owner: string): Lease | undefined {
    return this.#clients.flatMap((it) => [...it.open]).find((it) => it.request.owner === owner);
  }
}

class MemoryTransport implements Transport {
  readonly settings = { timeoutMs: 10_000 };
  readonly maxQueueMs = Infinity;
  readonly failures = new Failures();
  readonly calls = new CallLimit(MAX_CALLS, this.failures);
  readonly late = new LateRequests();
  readonly clusterId = "in-memory";
  readonly route = { close() {} };

  constructor(private readonly table: LockTable) {}

  newRoute(): Transport["route"] {
    return this.route;
  }

  recentLeaseTime(): string {
    return "0";
  }

  async leaseTime(): Promise<string> {
    return "0";
  }

  async call(path: string, fields: object | null, { signal }: Limits = {}): Promise<Answer> {
    signal?.throwIfAborted();
    const [sent, appliedIndex] = [readClocks(), String(this.table.index)];
    const body = await this.#answer(path, fields as Fields, signal);
    signal?.throwIfAborted();
    return { body: { ...body, header: { appliedIndex } }, sent, clusterId: this.clusterId };
  }

  renew(_route: Transport["route"], fields: object): Promise<Answer> {
    return this.call("leases/renew", fields);
  }

  awaitEvent(_name: string, afterIndex: string, signal: AbortSignal): Promise<void> {
    const hasChanged = () => this.table.index > Number(afterIndex);
    return this.table.awaitChange(hasChanged, performance.now() + MAX_EVENT_WAIT_MS, signal);
  }

  #answer(path: string, fields: Fields, signal?: AbortSignal): Body | Promise<Body> {
    const [action = "", parameters] = path.split("?");
    if (action.endsWith("/acquire")) return this.table.acquire(fields, signal);
    if (action.endsWith("/release")) return this.table.release(fields);
    if (action.endsWith("/give-up")) return this.table.giveUp(fields);
    if (action === "leases/renew") return this.table.renew(fields);
    const query = new URLSearchParams(parameters);
    const answer = this.table.get(query.get("name")!);
    if (action === "lock") return answer;
    const current = answer.lock?.holders?.find((it) => it.token === query.get("token"));
    return current ? { current } : {};
  }
}
