/// <reference lib="esnext.disposable" preserve="true" />
// A real node, for the integration tests of an application.
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { get } from "node:http";
import { createServer, type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { connect, type Client } from "../client.js";
import { HoldfastError } from "../errors.js";

const MAX_STARTS = 5; // another process can take a port that was free
const MAX_START_MS = 120_000;

/**
 * Starts the program `holdfast` from the PATH on free ports, and returns when it grants locks. Declare the result with
 * `await using`, or call its `stop`.
 */
export async function startNode(): Promise<RealNode> {
  for (let starts = 1; ; starts++) {
    const [client, raft, http] = await freeAddresses(3);
    const node = new RealNode(client!, raft!, http!);
    try {
      await node.awaitReady();
      return node;
    } catch (error) {
      await node.stop();
      if (starts === MAX_STARTS || !(error as Error).message.includes("in use")) throw error;
    }
  }
}

/** A real cluster of one node, in a process of its own. It ends with this process at the latest. */
export class RealNode implements AsyncDisposable {
  /** Its HTTP port, for `connect`. */
  readonly endpoint: string;
  /** The variables with which a client or the command finds it. */
  readonly env: { HOLDFAST_ENDPOINTS: string; HOLDFAST_HTTP_ENDPOINTS: string };
  readonly #folder = mkdtempSync(join(tmpdir(), "holdfast-test-"));
  readonly #clients: Client[] = [];
  readonly #process: ChildProcess;
  readonly #ended: Promise<void>;
  #problem = "";

  /** @internal */
  constructor(client: string, raft: string, http: string) {
    this.endpoint = `http://${http}`;
    this.env = { HOLDFAST_ENDPOINTS: client, HOLDFAST_HTTP_ENDPOINTS: this.endpoint };
    const config = join(this.#folder, "n1.yaml");
    const members = [{ id: "n1", client, raft }];
    writeFileSync(config, JSON.stringify({ cluster: "test", node: "n1", data: "data", members, bind: { http } }));
    const log = openSync(join(this.#folder, "node.log"), "w");
    this.#process = spawn("holdfast", ["server", "--config", config], { stdio: ["ignore", log, log] });
    closeSync(log);
    this.#ended = once(this.#process, "exit").then(
      () => void (this.#problem = "has ended"),
      (error: Error) => void (this.#problem = `cannot start: ${error.message}; install the program holdfast`),
    );
    this.#process.unref();
    process.once("exit", this.#remove);
  }

  /** @internal */
  async awaitReady(): Promise<void> {
    for (const end = performance.now() + MAX_START_MS; !(await this.#isReady()); await sleep(50)) {
      if (!this.#problem && performance.now() < end) continue;
      const output = readFileSync(join(this.#folder, "node.log"), "utf8");
      const problem = this.#problem || `is not ready after ${MAX_START_MS} ms`;
      throw new HoldfastError(`the node ${problem}${output && `; its output is:\n${output}`}`);
    }
  }

  #isReady(): Promise<boolean> {
    return new Promise((resolve) => {
      const options = { agent: false, signal: AbortSignal.timeout(1000) };
      get(`${this.endpoint}/readyz`, options, (it) => resolve(it.resume().statusCode === 200)).on("error", () => resolve(false));
    });
  }

  /** Creates one more client, which `stop` closes. It reads no settings from the environment. */
  connect(): Client {
    const empty = { accessToken: "", accessTokenFile: "", tlsCa: "", tlsCertificate: "", tlsKey: "", clusterIdentity: "" };
    this.#clients.push(connect(this.endpoint, empty));
    return this.#clients.at(-1)!;
  }

  /** Closes its clients, stops the node, and deletes its data. */
  async stop(): Promise<void> {
    await Promise.all(this.#clients.map((it) => it.close()));
    process.off("exit", this.#remove);
    this.#process.ref();
    this.#process.kill("SIGKILL");
    await this.#ended;
    this.#remove();
  }

  readonly #remove = (): void => {
    this.#process.kill("SIGKILL");
    rmSync(this.#folder, { recursive: true, force: true, maxRetries: 3 });
  };

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}

async function freeAddresses(count: number): Promise<string[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, "127.0.0.1"));
  await Promise.all(servers.map((it) => once(it, "listening")));
  const addresses = servers.map((it) => `127.0.0.1:${(it.address() as AddressInfo).port}`);
  await Promise.all(servers.map((it) => it[Symbol.asyncDispose]()));
  return addresses;
}
