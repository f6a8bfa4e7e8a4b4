// An HTTP service that takes a lock for each request. Its argument is the port.
import { createServer } from "node:http";
import { argv } from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import holdfast from "../../../integrations/node/target/src/index.js";

const locks = holdfast.connect();

createServer(async (_, response) => {
  const signal = globalThis.AbortSignal.timeout(1000);
  try {
    await locks.withLock("orders/42", { signal, waitMs: 900 }, () => sleep(20, undefined, { signal }));
    response.writeHead(200).end();
  } catch {
    response.writeHead(503).end();
  }
}).listen(Number(argv[2]), "127.0.0.1");
