// Times locks from Node.js for `holdfast-bench features`. Each line of input has a system, a feature, the callers and
// the seconds. The answer is the milliseconds for each lock.
import { performance } from "node:perf_hooks";
import { env, exit, stdin, stdout } from "node:process";
import { createInterface } from "node:readline";

const work = () => {};
const set = Array.from({ length: 50 }, (_, i) => `node/set/${i}`);
const systems = {
  async holdfast() {
    const locks = (await import("../../../integrations/node/target/src/index.js")).default.connect();
    return {
      lock: (caller) => locks.withLock(`node/${caller}`, work),
      "hand-off": () => locks.withLock("node/one", work),
      shared: () => locks.withLock("node/shared", { shared: true }, work),
      set: () => locks.withLock(set, work),
    };
  },
  async etcd() {
    const etcd = new (await import("etcd3")).Etcd3({ hosts: env.ETCDCTL_ENDPOINTS.split(",") });
    return { lock: (caller) => etcd.lock(`node/${caller}`).do(work) };
  },
};

let features;
for await (const line of createInterface({ input: stdin })) {
  const [system, feature, callers, seconds] = line.split(" ");
  features ??= await systems[system]();
  const start = performance.now();
  let count = 0;
  const call = async (_, caller) => {
    for (; performance.now() < start + seconds * 1000; count++) await features[feature](caller);
  };
  await Promise.all(Array.from({ length: Number(callers) }, call));
  stdout.write(`${(performance.now() - start) / count}\n`);
}
exit(0);
