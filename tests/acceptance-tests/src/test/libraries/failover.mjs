// Takes a lock again and again with ioredis. RedisFailoverIT describes the arguments and the output.
import { randomUUID } from "node:crypto";
import { mkdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import Redis from "ioredis";

const [kind, addresses, name, folder] = process.argv.slice(2);
const nodes = addresses.split(",").map((it) => ({ host: it.split(":")[0], port: Number(it.split(":")[1]) }));
const redis = kind === "cluster" ? new Redis.Cluster(nodes) : new Redis({ sentinels: nodes, name: "mymaster" });
const report = (error) => console.log("error", error.message);
redis.on("error", report);
let isOver = false;
process.stdin.on("end", () => (isOver = true)).resume();

async function update() {
  mkdirSync(`${folder}/holder`);
  const value = Number(readFileSync(`${folder}/counter`, "utf8"));
  await sleep(2);
  writeFileSync(`${folder}/counter`, String(value + 1));
  rmdirSync(`${folder}/holder`);
  console.log("update");
}

const release = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";
while (!isOver) {
  const token = randomUUID();
  if ((await redis.set(name, token, "PX", 120000, "NX").catch(report)) === "OK") {
    await update();
  }
  while ((await redis.eval(release, 1, name, token).catch(report)) === undefined) {
    await sleep(50);
  }
  await sleep(20);
}
process.exit(0);
