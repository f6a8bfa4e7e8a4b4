// The leases of this process that no block uses, and that last until the transaction of `until` ends.
import type { Lease } from "./lease.js";

const ends = new Map<Lease, PromiseWithResolvers<void>>();
const byName = new Map<string, Set<Lease>>();

/** @internal */
export function beginWaiting(lease: Lease): void {
  if (ends.has(lease)) return;
  ends.set(lease, Promise.withResolvers());
  for (const name of lease.request.names) byName.set(name, (byName.get(name) ?? new Set<Lease>()).add(lease));
}

/** @internal Is called when a block uses the lease again, or when its release has been answered. */
export function endWaiting(lease: Lease): void {
  const end = ends.get(lease);
  if (!end) return;
  ends.delete(lease);
  for (const name of lease.request.names) {
    const leases = byName.get(name)!;
    if (leases.delete(lease) && leases.size === 0) byName.delete(name);
  }
  end.resolve();
}

/** @internal */
export function isWaiting(lease: Lease): boolean {
  return ends.has(lease);
}

/** @internal Returns the ends of the leases that have one of the names, and whose transaction has just ended. */
export function pendingReleases(names: readonly string[]): Promise<void>[] {
  const leases = names.flatMap((name) => [...(byName.get(name) ?? [])]);
  return leases.flatMap((lease) => (lease.isReleased ? ends.get(lease)!.promise : []));
}
