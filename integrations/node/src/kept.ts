// The leases of this process that no block uses, and that last until a transaction ends.
import { NotAcquired } from "./errors.js";
import type { Lease } from "./lease.js";
import { callWithPermit } from "./nodes.js";
import type { Request } from "./request.js";

const MAX_WAIT_BESIDE_KEPT_MS = 20_000; // the other clients have the same limit

interface Kept {
  readonly since: number;
  readonly ended: Promise<void>;
  end(): void;
}

const kept = new Map<Lease, Kept>();
const byName = new Map<string, Set<Lease>>();

/** @internal */
export function keep(lease: Lease): void {
  if (kept.has(lease)) return;
  let end = () => {};
  const ended = new Promise<void>((resolve) => (end = resolve));
  kept.set(lease, { since: performance.now(), ended, end });
  for (const name of lease.request.names) byName.set(name, (byName.get(name) ?? new Set<Lease>()).add(lease));
}

/** @internal Is called when a block uses the lease again, or when its release has been answered. */
export function stopKeeping(lease: Lease): void {
  const entry = kept.get(lease);
  if (!entry) return;
  kept.delete(lease);
  for (const name of lease.request.names) {
    const leases = byName.get(name)!;
    if (leases.delete(lease) && leases.size === 0) byName.delete(name);
  }
  entry.end();
}

/** @internal */
export function isKept(lease: Lease): boolean {
  return kept.has(lease);
}

/** @internal Returns the kept leases that have one of the names. */
export function keptLeases(names: readonly string[]): Lease[] {
  return kept.size === 0 ? [] : [...new Set(names.flatMap((name) => [...(byName.get(name) ?? [])]))];
}

/** @internal Returns the ends of the kept leases that have one of the names, and whose transaction has just ended. */
export function pendingReleases(names: readonly string[]): Promise<void>[] {
  return keptLeases(names).flatMap((lease) => (lease.isReleased ? kept.get(lease)!.ended : []));
}

/**
 * @internal Fails a long wait for which the transaction of a kept lock can be waiting, which no client can see.
 * `connection` is that of the transaction that the call has named.
 */
export async function checkWait({ names, title, terms }: Request, calledAt: number, connection?: object) {
  const longAgo = performance.now() - MAX_WAIT_BESIDE_KEPT_MS;
  for (const [lease, { since }] of calledAt <= longAgo ? kept : []) {
    const { isUntil, request } = lease;
    const isElection = terms.value !== "";
    const mayBelong = since <= calledAt && !isElection && (!connection || lease.hasWriteOn(connection));
    if (isUntil || since > longAgo) continue;
    if (!request.names.some((it) => names.includes(it)) && !(mayBelong && (await isWanted(lease)))) continue;
    throw new NotAcquired(
      `${title} was not granted: the call has waited for ${MAX_WAIT_BESIDE_KEPT_MS / 1000} s while this process keeps` +
        ` ${request.title} for the open transaction of a guarded write, which may wait for the call. Commit inside the` +
        " lock, or use one client and pass `until` to each call of that transaction",
      "DEADLOCK",
    );
  }
}

/** Without a waiter for a kept lock, a wait for another one is part of no cycle. After an error, the call asks again. */
async function isWanted({ request, leases }: Lease): Promise<boolean> {
  const reads = request.names.map((name) => callWithPermit(leases.nodes, `lock?${new URLSearchParams({ name })}`, null, {}));
  return (await Promise.all(reads).catch(() => [])).some((it) => it.body.lock?.waiterCount);
}
