// Runs one command from each line of its input, and prints one line for each. ClientScenariosIT lists the commands.
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { connect, HoldfastError, NotAcquired, overwrite, type Held, type LockOptions } from "holdfast";
import pg from "pg";

const locks = connect([], { timeoutMs: Number(process.env.TIMEOUT ?? 60) * 1000 });
const held = new Map<string, Held>();
const waits = new Map<string, [AbortController, Promise<Held>]>();
const rushes = new Map<string, Promise<Held | null>[]>();
const blocks = new Map<string, () => Promise<unknown>>();

function options(words: string[]): LockOptions {
  const entries = words.map((word) => word.split("=") as [string, string]);
  const millis: Record<string, string> = {
    ttl: "ttlMs",
    wait: "waitMs",
    progress_within: "progressWithinMs",
    max_hold: "maxHoldMs",
  };
  return Object.fromEntries(
    entries.map(([key, value]) => (millis[key] ? [millis[key], Number(value) * 1000] : [key, JSON.parse(value)])),
  );
}

function keep(lock: Held | null): bigint | string {
  if (lock) held.set(lock.name, lock);
  return lock?.token ?? "none";
}

async function run(verb: string, name: string, words: string[]): Promise<unknown> {
  const lock = held.get(name)!;
  const [first = "", second = ""] = words;
  switch (verb) {
    case "lock":
      return keep(await locks.lock(name, options(words)));
    case "try":
      return locks.lock(name, { waitMs: 0, ...options(words) }).then(keep, (error: unknown) => {
        if (error instanceof NotAcquired) return keep(null);
        throw error;
      });
    case "within": {
      const signal = AbortSignal.timeout(Number(first));
      try {
        return await (await locks.lock(name, { ...options(words.slice(1)), signal })).release();
      } catch (error) {
        if (error !== signal.reason) throw error;
        return `Deadline: ${(error as Error).message}`;
      }
    }
    case "elect":
      return keep(await locks.elect(name, first));
    case "leader":
      return locks.leader(name).then((it) => (it ? `${it.value} ${it.token}` : "none"));
    case "check":
      return locks.check(name, BigInt(first));
    case "held":
      return lock.isHeld && !lock.signal.aborted;
    case "await-loss":
      return lock.signal.aborted ? undefined : new Promise<void>((end) => (lock.signal.onabort = () => end()));
    case "release":
      return lock.release();
    case "queue": {
      const cancel = new AbortController();
      waits.set(name, [cancel, locks.lock(name, { ...options(words), signal: cancel.signal })]);
      return;
    }
    case "granted":
      return keep(await waits.get(name)![1]);
    case "cancel":
      waits.get(name)![0].abort();
      return waits.get(name)![1].then(keep, (error: Error) => (error.name === "AbortError" ? undefined : error));
    case "count":
      for (let i = 0; i < Number(second); i++) {
        await locks.withLock(name, { ttlMs: 60_000 }, async () => {
          const value = Number(readFileSync(first, "utf8"));
          await sleep(2);
          writeFileSync(first, String(value + 1));
        });
      }
      return;
    case "fail": {
      await using own = await locks.lock(name, { ttlMs: 600_000 });
      throw new RangeError(own.name);
    }
    case "work":
      for (const end = performance.now() + Number(first) * 1000; performance.now() < end; await sleep(50)) {
        lock.progress();
      }
      return lock.isHeld;
    case "block":
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, Number(first) * 1000);
      return lock.isHeld;
    case "write": {
      const database = new pg.Client({ connectionString: first });
      await database.connect();
      const update = { set: { state: "node" }, where: { id: second } };
      return overwrite(database, lock, "orders", update).finally(() => database.end());
    }
    case "lock-all":
      return keep(await locks.lockAll([name, first], options(words.slice(1))));
    case "await-notice":
      if (!lock.revoked.aborted) await once(lock.revoked, "abort");
      return lock.notice?.reason;
    case "remaining":
      return lock.remainingMs;
    case "crowd":
      for (let i = 0; i < Number(first); i++) void locks.lock(`${name}/${i}`, { ttlMs: 60_000 });
      return;
    case "burst": {
      const tokens = Array.from({ length: Number(first) }, (_, i) => locks.lease(`${name}/${i}`, { ttlMs: 600_000 }));
      return (await Promise.all(tokens)).filter(Boolean).length;
    }
    case "rush": {
      const own = { ...options(words.slice(1)), waitMs: 0 };
      const take = (_: unknown, i: number) => locks.lock(`${name}/${i}`, own).catch(() => null);
      return void rushes.set(name, Array.from({ length: Number(first) }, take));
    }
    case "rush-end": {
      const granted = (await Promise.all(rushes.get(name)!)).filter((it) => it !== null);
      return `${granted.length} ${granted.filter((it) => !it.isHeld).length}`;
    }
    case "on-loss":
      return lock.onLost(() => writeFileSync(first, ""));
    case "hang-on-loss":
      return lock.onLost(() => new Promise(() => {}));
    case "begin":
      return new Promise<void>((begun) => {
        const block = locks.withLock(name, { ttlMs: 600_000 }, (own) => {
          keep(own);
          begun();
          return new Promise<void>((end) => blocks.set(name, () => (end(), block)));
        });
      });
    case "end":
      return blocks.get(name)!();
    case "close":
      return locks.close();
    case "many":
      for (let i = 0; i < Number(first); i++) keep(await locks.lock(`${name}/${i}`, options(words.slice(1))));
      return;
    case "all-held":
      return [...held.values()].filter((it) => it.name.startsWith(name) && it.isHeld).length;
    default:
      throw new Error(`unknown command ${verb}`);
  }
}

for await (const line of createInterface({ input: process.stdin })) {
  const [verb = "", name = "", ...words] = line.split(" ");
  const result = await run(verb, name, words).catch((error: Error) =>
    error instanceof HoldfastError ? `${error.name} ${error.mayHaveHappened}: ${error.message}` : `failed: ${error}`,
  );
  console.log(String(result ?? "ok"));
}
