// The leases of this process that no block uses, and that last until a transaction ends.
import timers from "node:timers";
import { LONG_WAIT_MS, warnEachMinute } from "./long-waits.js";
import type { Request } from "./request.js";

const CHECK_EVERY_MS = 250;
const { setInterval, clearInterval } = timers; // the real ones, also if a test mocks the timers later

/** @internal */
export interface KeptLease {
  readonly request: Request;
  /** Whether the program has asked for it until the end of the transaction. Otherwise a guard keeps it. */
  readonly isUntil: boolean;
  /** Whether the guards for which it is kept have found no row. */
  readonly hasOnlyMissingRows: boolean;
  releaseEarly(cause: string): void;
}

interface Kept {
  readonly since: number;
  readonly ended: Promise<void>;
  end(): void;
}

const kept = new Map<KeptLease, Kept>();
const byName = new Map<string, Set<KeptLease>>();
/** The start of each call of this process that waits for a lock. */
const waits = new Map<Request, number>();
let checks: NodeJS.Timeout | undefined;

/** @internal */
export function keep(lease: KeptLease): void {
  if (kept.has(lease)) return;
  let end = () => {};
  const ended = new Promise<void>((resolve) => (end = resolve));
  kept.set(lease, { since: performance.now(), ended, end });
  for (const name of lease.request.names) byName.set(name, (byName.get(name) ?? new Set<KeptLease>()).add(lease));
  checks ??= setInterval(releaseAfterLongWaits, CHECK_EVERY_MS).unref();
}

/** @internal Is called when a block uses the lease again, or when its release has been answered. */
export function stopKeeping(lease: KeptLease): void {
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
export function isKept(lease: KeptLease): boolean {
  return kept.has(lease);
}

/** @internal Returns the kept leases that have one of the names. */
export function keptLeases(names: readonly string[]): KeptLease[] {
  return kept.size === 0 ? [] : [...new Set(names.flatMap((name) => [...(byName.get(name) ?? [])]))];
}

/** @internal Returns the ends of the kept leases that have one of the names, and that the program has released. */
export function pendingReleases(names: readonly string[]): Promise<void>[] {
  return keptLeases(names).flatMap((lease) => (lease.isUntil ? [] : kept.get(lease)!.ended));
}

/** @internal Notes that a call waits for a lock, until the returned function is called. */
export function beginWait(request: Request): () => void {
  waits.set(request, performance.now());
  return () => void waits.delete(request);
}

/** The client cannot tell whether a transaction waits for a call. If it does, only this release lets both continue. */
function releaseAfterLongWaits(): void {
  const longAgo = performance.now() - LONG_WAIT_MS;
  const long = [...waits].filter(([, start]) => start <= longAgo);
  const wanted = new Set(long.flatMap(([request]) => request.names));
  const [latest, latestStart = -Infinity] = long.at(-1) ?? [];
  for (const [lease, { since }] of kept) {
    if (lease.isUntil || since > longAgo) continue;
    if (lease.hasOnlyMissingRows) {
      lease.releaseEarly("the guard has found no row, and the block ended 10 s ago");
    } else if (lease.request.names.some((it) => wanted.has(it))) {
      lease.releaseEarly("a call of this process has waited for it for 10 s");
    } else if (latestStart > since) {
      // A call for another lock that was waiting before, such as that of a standby, is no part of the transaction.
      lease.releaseEarly(`a call of this process has waited for ${latest!.title} for 10 s`);
    } else if (latest) {
      warnEachMinute(
        `kept ${lease.request.title}`,
        `${lease.request.title} has been kept for an open transaction for 10 s, while a call waits for ${latest.title}.` +
          " If that transaction waits for the call, both can wait for ever. Pass `until` to all calls of a transaction",
      );
    }
  }
  if (kept.size > 0) return;
  clearInterval(checks);
  checks = undefined;
}
