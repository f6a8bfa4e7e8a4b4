// Sends requests to the nodes of one cluster, and repeats them at the next node if one fails.
import { readFileSync } from "node:fs";
import http from "node:http";
import https from "node:https";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { createSecureContext } from "node:tls";
import { Denied, HoldfastError, InvalidArgument, Unavailable, millis } from "./errors.js";

/** A setting that is not given comes from its variable, such as `HOLDFAST_ACCESS_TOKEN` or `HOLDFAST_TLS_CA`. */
export interface Settings {
  /** How long a call looks for a working node. The default is 10 s. */
  timeoutMs?: number;
  accessToken?: string;
  /** Is read for each request, so that a token can be replaced while the program runs. */
  accessTokenFile?: string;
  /** The paths of PEM files. `tlsCa` can be `system`, for the authorities that Node.js trusts. */
  tlsCa?: string;
  tlsCertificate?: string;
  tlsKey?: string;
}

export interface Hold {
  token: string;
  ownerLabel?: string;
  terms?: { value?: string };
  notice?: Notice;
}

export interface Notice {
  remainingMs?: string;
}

/** The fields of all answers that this client reads. */
export interface Body {
  header?: { leaseTime?: string; clusterId?: string };
  nodeId?: string;
  leaseTime?: string;
  clusterId?: string;
  granted?: Hold;
  waiting?: object;
  notGranted?: { reason: string; holder?: Hold; capacity?: number };
  ended?: { how: string };
  notHeld?: object;
  goneHolds?: number[];
  revoking?: { hold?: number; notice?: Notice }[];
  current?: Hold;
  lock?: { holders?: Hold[] };
  reason?: string;
  detail?: string;
  mayHaveHappened?: boolean;
}

export interface Answer {
  body: Body;
  /** The clocks just before the request was sent. Only the wall clock runs while the machine is suspended. */
  sent: { monotonic: number; wall: number };
}

const HTTP_PORT_OFFSET = 30;
const TEMPORARY = ["", "FEATURE_LEVEL_TOO_LOW", "OVERLOADED", "REQUEST_TOO_SLOW"]; // an error of a proxy has no reason
const NOT_SENT = ["ECONNREFUSED", "ENOTFOUND", "EAI_AGAIN"];
const ERRORS: Record<number, typeof HoldfastError> = { 400: InvalidArgument, 401: Denied, 403: Denied };

const variable = (name: string) => process.env[`HOLDFAST_${name}`]?.trim() ?? "";

function read(file: string): string {
  try {
    return readFileSync(file, "utf8");
  } catch (error) {
    throw new InvalidArgument(`cannot read ${file}: ${(error as Error).message}`);
  }
}

function parseEndpoints(given: readonly string[], hasTls: boolean): URL[] {
  const ofHttp = given.join(",") || variable("HTTP_ENDPOINTS");
  const text = ofHttp || variable("ENDPOINTS") || "127.0.0.1:7401,127.0.0.1:7402,127.0.0.1:7403";
  return (text.match(/[^,\s]+/g) ?? [text]).map((word) => {
    const whole = word.includes("://") ? word : (hasTls ? "https://" : "http://") + word;
    const url = URL.canParse(whole) ? new URL(whole) : undefined;
    const shown = word.replace(/^(\w+:\/\/)?.*@/, "$1...@").replace(/\?.*/, "?..."); // without credentials
    if (!url || !/^https?:$/.test(url.protocol) || url.username || url.password || url.search) {
      throw new InvalidArgument(`endpoint is "${shown}"; it must be like http://lock-1:7431`);
    }
    if (hasTls && url.protocol === "http:") {
      throw new InvalidArgument(`endpoint is "${shown}", but a TLS file is set; it must begin with https://`);
    }
    // The command line names the client ports. By convention, the HTTP ports have a fixed distance from them.
    if (!ofHttp) url.port = String(Number(url.port || 7401) + HTTP_PORT_OFFSET);
    return url;
  });
}

export class Nodes {
  readonly urls: URL[];
  readonly settings: Required<Settings>;
  clusterId = "";
  current = 0;
  readonly #agents: Record<string, http.Agent>;

  constructor(endpoints: readonly string[], given: Settings) {
    this.settings = {
      timeoutMs: millis("timeoutMs", given.timeoutMs ?? 10_000, 100, 86_400_000),
      accessToken: given.accessToken ?? variable("ACCESS_TOKEN"),
      accessTokenFile: given.accessTokenFile ?? (given.accessToken ? "" : variable("ACCESS_TOKEN_FILE")),
      tlsCa: given.tlsCa ?? variable("TLS_CA"),
      tlsCertificate: given.tlsCertificate ?? variable("TLS_CERTIFICATE"),
      tlsKey: given.tlsKey ?? variable("TLS_KEY"),
    };
    const known = Object.keys(this.settings);
    const unknown = Object.keys(given).find((key) => !known.includes(key));
    if (unknown) throw new InvalidArgument(`unknown setting ${unknown}; the settings are ${known.join(", ")}`);
    const files = [this.settings.tlsCa, this.settings.tlsCertificate, this.settings.tlsKey];
    const [ca, cert, key] = files.map((file) => (file && file !== "system" ? read(file) : undefined));
    this.urls = parseEndpoints(endpoints, files.some(Boolean));
    const pool = { keepAlive: true, maxFreeSockets: 8 };
    try {
      const secureContext = createSecureContext({ ca, cert, key: key ?? cert });
      this.#agents = { "http:": new http.Agent(pool), "https:": new https.Agent({ ...pool, secureContext }) };
    } catch (error) {
      throw new InvalidArgument(`cannot use the TLS files ${files.filter(Boolean)}: ${(error as Error).message}`);
    }
    this.#headers();
  }

  /** Repeats a request for `timeoutMs`, and waits up to `eachMs` for one node. */
  async call(
    path: string,
    body: object | null,
    timeoutMs: number,
    eachMs: number,
    signal?: AbortSignal,
  ): Promise<Answer> {
    const end = performance.now() + timeoutMs;
    const data = body && JSON.stringify(body);
    const problems = new Map<string, string>();
    const clusters = new Map<number, string>();
    let mayHaveHappened = false;
    for (let pauseMs = 10; ; pauseMs = Math.min(2 * pauseMs, 200)) {
      signal?.throwIfAborted();
      const [node, headers] = [this.current, this.#headers()];
      const url = this.urls[node]!;
      const sent = { monotonic: performance.now(), wall: Date.now() };
      const result = await this.#exchange(url, path, data, headers, eachMs, signal).catch((error: Error) => error);
      signal?.throwIfAborted();
      if (result instanceof Error) {
        const code = (result as NodeJS.ErrnoException).code;
        mayHaveHappened ||= !NOT_SENT.includes(code ?? "");
        problems.set(url.origin, result.message || String(code));
      } else if (result.status === 200 && !result.body.header && !result.body.nodeId) {
        // The success of another service must not count as a renewal.
        mayHaveHappened = true;
        problems.set(url.origin, "the answer is not from Holdfast");
      } else if (result.status === 200) {
        const cluster = (result.body.header ?? result.body).clusterId || this.clusterId;
        clusters.set(node, cluster);
        // If all addresses lead to another cluster, the own one was restored from a backup or replaced.
        if (!this.clusterId || this.clusterId === cluster || this.urls.every((_, i) => clusters.get(i) === cluster)) {
          this.clusterId = cluster;
          return { body: result.body, sent };
        }
        problems.set(url.origin, `it belongs to the cluster ${cluster}, not to ${this.clusterId}`);
      } else {
        const { reason = "", detail = `HTTP status ${result.status}` } = result.body;
        mayHaveHappened ||= result.body.mayHaveHappened ?? !reason;
        problems.set(url.origin, detail);
        if (result.status < 500 && !TEMPORARY.includes(reason)) {
          // The fault can be that of this address alone.
          if ([401, 403, 404].includes(result.status)) this.current = (node + 1) % this.urls.length;
          throw new (ERRORS[result.status] ?? HoldfastError)(detail, reason, mayHaveHappened && body !== null);
        }
      }
      this.current = (node + 1) % this.urls.length;
      if (performance.now() + pauseMs >= end) {
        const details = [...problems].map((it) => it.join(": ")).join("; ");
        throw new Unavailable(`no node answers (${details})`, "UNAVAILABLE", mayHaveHappened && body !== null);
      }
      await sleep(pauseMs);
    }
  }

  #headers(): http.OutgoingHttpHeaders {
    const file = this.settings.accessTokenFile;
    const token = (file ? read(file) : this.settings.accessToken).trim();
    if (!(file ? /^[!-~]+$/ : /^[!-~]*$/).test(token)) {
      throw new InvalidArgument(`the access token ${file && `in ${file} `}must be one word of printable ASCII`);
    }
    return { "Content-Type": "application/json", ...(token && { Authorization: `Bearer ${token}` }) };
  }

  #exchange(
    url: URL,
    path: string,
    data: string | null,
    headers: http.OutgoingHttpHeaders,
    timeoutMs: number,
    signal?: AbortSignal,
  ): Promise<{ status: number; body: Body }> {
    return new Promise((resolve, reject) => {
      const request = (url.protocol === "https:" ? https : http).request(url, {
        method: data === null ? "GET" : "POST",
        path: `${url.pathname.replace(/\/+$/, "")}/v1/${path}`,
        agent: this.#agents[url.protocol],
        headers,
        signal,
      });
      const timer = setTimeout(() => request.destroy(new Error("timed out")), timeoutMs);
      request.on("close", () => clearTimeout(timer)).on("error", reject);
      request.on("response", (response) => {
        const status = response.statusCode ?? 0;
        json(response).then(
          (body) => resolve({ status, body: (body ?? {}) as Body }),
          () => reject(new Error(`the answer with HTTP status ${status} is incomplete or not from Holdfast`)),
        );
      });
      request.end(data ?? undefined);
    });
  }

  close(): void {
    Object.values(this.#agents).forEach((agent) => agent.destroy());
  }
}
