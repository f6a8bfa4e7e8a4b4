// What several tests need.
import assert from "node:assert/strict";
import { setImmediate, setTimeout as sleep } from "node:timers/promises";

export const ttlMs = 600_000; // a lock that is free afterwards was released
export const TOKEN = 2n ** 60n + 1n; // not exact as a number

export async function until(condition: () => boolean | Promise<boolean>): Promise<void> {
  for (const end = performance.now() + 60_000; !(await condition()); await sleep(5)) {
    assert.ok(performance.now() < end, `still false after a minute: ${condition}`);
  }
}

export async function warningsOf(work: () => Promise<unknown>): Promise<string[]> {
  const warnings: string[] = [];
  const collect = (it: Error) => warnings.push(it.message);
  await setImmediate(); // a warning is emitted in the next tick
  process.on("warning", collect);
  try {
    await work();
    await setImmediate();
    return warnings;
  } finally {
    process.off("warning", collect);
  }
}
