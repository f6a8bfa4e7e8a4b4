// The request for one lock or several, and how to end it.
import { randomUUID } from "node:crypto";
import { Unavailable, warn } from "./errors.js";
import { callWithPermit, type Body, type Transport } from "./nodes.js";
import * as timing from "./timing.js";
import { urgentAdmission } from "./turns.js";

/** Returns 16 bytes in Base64. Node.js draws the random bytes for many UUIDs at once, which `randomBytes` does not. */
export const newId = (): string => Buffer.from(randomUUID().replaceAll("-", ""), "hex").toString("base64");

export { warn };

const MAX_WARNINGS = 1000;
const warned = new Set<string>();

/** Warns of a form in the program, which would otherwise repeat its warning at each call. */
export function warnOnce(message: string): void {
  if (warned.has(message) || warned.size >= MAX_WARNINGS) return;
  warned.add(message);
  warn(message);
}

/** How a request wants each of its names. */
export interface Terms {
  mode: "EXCLUSIVE" | "SHARED" | "SEMAPHORE";
  value: string;
  capacity?: number;
  permits?: number;
}

/** It has an owner of its own, and all its retries have the same tag. */
export class Request {
  readonly owner = newId();
  readonly title: string;
  readonly path: string;
  readonly subject: object;
  tag?: { id: string; issuedAt: string };

  constructor(
    readonly names: readonly string[],
    readonly ttlMs: number,
    readonly terms: Terms,
  ) {
    this.title = names.join(", ");
    this.path = names.length === 1 ? "lock" : "locks";
    this.subject = { owner: this.owner, ...(names.length === 1 ? { name: names[0] } : { names }) };
  }

  /** Whether a grant of this request gives at least what the other one asks for. */
  covers({ names, terms }: Request): boolean {
    const { mode, value, capacity, permits = 0 } = this.terms;
    const hasMode = mode === terms.mode || (mode === "EXCLUSIVE" && terms.mode === "SHARED");
    const hasPermits = capacity === terms.capacity && permits >= (terms.permits ?? 0);
    return hasMode && hasPermits && [value, ""].includes(terms.value) && names.every((it) => this.names.includes(it));
  }

  equals(other: Request): boolean {
    return this.covers(other) && other.covers(this);
  }
}

/** Sends a request that ends a hold or a wait. If no node answers, it continues in the background. */
async function tryCall(nodes: Transport, verb: string, request: Request, fields: object): Promise<Body> {
  const timeoutMs = timing.releaseTime(request.ttlMs, nodes.settings.timeoutMs);
  const [path, body] = [`${request.path}/${verb}`, { ...request.subject, ...fields }];
  try {
    return (await callWithPermit(nodes, path, body, { timeoutMs, isUrgent: true })).body;
  } catch (error) {
    warn(`${request.title} can stay taken until its lease expires: ${(error as Error).message}`);
    if (error instanceof Unavailable) {
      nodes.late.add(async (signal) => {
        const attemptMs = timing.allowForDistance(timing.FIRST_URGENT_ATTEMPT_MS, nodes.roundTripMs);
        const { granted } = (await nodes.call(path, body, { timeoutMs: 0, attemptMs, signal })).body;
        if (granted) await release(nodes, request, granted.token);
      });
    }
    return {};
  }
}

/** Returns false if the cluster says that the lock was no longer held. */
export async function release(nodes: Transport, request: Request, token: string): Promise<boolean> {
  const turn = urgentAdmission();
  if (turn) await turn;
  const tag = { id: newId(), issuedAt: nodes.recentLeaseTime() };
  return !(await tryCall(nodes, "release", request, { token, tag })).notHeld;
}

/** Leaves the queue, and releases the lock if it was granted. */
export async function abandon(nodes: Transport, request: Request): Promise<void> {
  const granted = request.tag && (await tryCall(nodes, "give-up", request, { tag: request.tag })).granted;
  if (granted) await release(nodes, request, granted.token);
}
