// The leases of this process that no block uses, and that last until a transaction ends.
import type { Lease } from "./lease.js";
import { followTasks } from "./tasks.js";

interface Kept {
  readonly ended: Promise<void>;
  end(): void;
}

const kept = new Map<Lease, Kept>();
const byName = new Map<string, Set<Lease>>();

/** @internal */
export function keep(lease: Lease): void {
  if (kept.has(lease)) return;
  let end = () => {};
  const stopFollowing = followTasks();
  const ended = new Promise<void>((resolve) => (end = () => (stopFollowing(), resolve())));
  kept.set(lease, { ended, end });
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

/** @internal Returns the ends of the kept leases that have one of the names, and that the program has released. */
export function pendingReleases(names: readonly string[]): Promise<void>[] {
  return keptLeases(names).flatMap((lease) => (lease.isUntil ? [] : kept.get(lease)!.ended));
}
