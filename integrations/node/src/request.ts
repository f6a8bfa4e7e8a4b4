// The request for one lock, and how to end it.
import { randomBytes } from "node:crypto";
import type { Body, Nodes } from "./nodes.js";

/** It has an owner of its own, and all its retries have the same tag. */
export interface Request {
  name: string;
  owner: string;
  ownerLabel: string;
  ttlMs: number;
  blockMs: number;
  terms: object;
  waitMs?: number;
  tag?: { id: string; issuedAt: string };
}

export const newId = (): string => randomBytes(16).toString("base64");

export const warn = (message: string): void => process.emitWarning(message, "HoldfastWarning");

/** Sends a request that ends a hold or a wait. If it fails, the lease ends it a little later. */
async function tryCall(nodes: Nodes, path: string, { name, owner, ttlMs }: Request, more: object): Promise<Body> {
  const timeoutMs = Math.min(nodes.settings.timeoutMs, Math.max(ttlMs, 1000));
  try {
    return (await nodes.call(path, { name, owner, ...more }, timeoutMs, Math.min(timeoutMs / 3, 3000))).body;
  } catch (error) {
    warn(`${name} can stay taken until its lease expires: ${(error as Error).message}`);
    return {};
  }
}

/** Returns false if the cluster says that the lock was no longer held. */
export async function release(nodes: Nodes, request: Request, token: string): Promise<boolean> {
  return !(await tryCall(nodes, "lock/release", request, { token, tag: { id: newId() } })).notHeld;
}

/** Leaves the queue, and releases the lock if it was granted. */
export async function abandon(nodes: Nodes, request: Request): Promise<void> {
  const granted = request.tag && (await tryCall(nodes, "lock/give-up", request, { tag: request.tag })).granted;
  if (granted) await release(nodes, request, granted.token);
}

/** Abandons several requests at a time, for at most about the timeout of the client. */
export async function abandonAll(nodes: Nodes, requests: Request[]): Promise<void> {
  const end = performance.now() + nodes.settings.timeoutMs;
  for (let i = 0; i < requests.length && performance.now() < end; i += 8) {
    await Promise.all(requests.slice(i, i + 8).map((request) => abandon(nodes, request)));
  }
}
