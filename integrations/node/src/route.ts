// The connections of a client for one kind of requests, and one exchange with one node.
import http from "node:http";
import https from "node:https";
import type { Address } from "./addresses.js";
import type { TlsFiles } from "./credentials.js";
import { Failures } from "./failures.js";
import type { Names } from "./names.js";
import { MAX_OPEN_WAITS } from "./open-waits.js";
import { TlsAgent, type TlsRequestOptions } from "./tls-agent.js";

const TICKS_PER_TIMEOUT = 8;
const NOT_SENT = ["ECONNREFUSED", "ENOTFOUND", "EAI_AGAIN"];

/** @internal One address has failed, and another one can succeed. */
export class Retry extends Error {
  constructor(
    problem: string,
    readonly mayHaveHappened = false,
  ) {
    super(problem);
  }
}

/** @internal */
export class Route {
  readonly failures = new Failures();
  isClosed = false;
  readonly #agents = new Map<Address, http.Agent>();

  constructor(
    private readonly tls: TlsFiles,
    private readonly names: Names,
    private readonly headers: () => Record<string, string>,
    private readonly onFailure?: () => void,
  ) {}

  noteFailure({ url }: Address, problem: string): void {
    this.failures.noteFailure(url.origin, problem);
    this.onFailure?.();
  }

  /** Tells why an address has not answered. */
  silenceOf({ url }: Address): string {
    return this.names.problemOf(url.hostname) ?? "timed out";
  }

  /**
   * Closes the idle connections to an address, so that the next request uses a new one. A connection whose handshake is
   * unfinished is closed only at a load balancer. At a member, a new handshake would have to wait again.
   */
  reconnect(address: Address, isShared: boolean): void {
    const agent = this.#agents.get(address);
    Object.values(agent?.freeSockets ?? {}).forEach((sockets) => sockets?.forEach((it) => it.destroy()));
    if (isShared && agent instanceof TlsAgent) agent.closeSpareConnections();
  }

  close(): void {
    this.isClosed = true;
    this.#agents.forEach((agent) => agent.destroy());
  }

  /** Sends a GET, or a POST with a body. The caller must destroy the request if it leaves. */
  request(address: Address, path: string, text?: string, traceparent?: string): http.ClientRequest {
    const { url, slot } = address;
    const agent = this.#agents.getOrInsertComputed(address, () => {
      const pool = { keepAlive: true, maxFreeSockets: MAX_OPEN_WAITS, lookup: this.names.lookupFrom(slot) };
      return url.protocol === "http:" ? new http.Agent(pool) : new TlsAgent(pool, this.tls);
    });
    // Node.js checks and copies less if the headers are a list, and if it gets no URL.
    const headers = ["Host", url.host];
    for (const [name, value] of Object.entries(this.headers())) headers.push(name, value);
    if (text !== undefined) headers.push("Content-Length", String(Buffer.byteLength(text)));
    if (traceparent) headers.push("traceparent", traceparent);
    const options = {
      method: text === undefined ? "GET" : "POST",
      host: url.hostname.replace(/^\[|]$/g, ""),
      port: url.port,
      path: `${url.pathname.replace(/\/+$/, "")}/v1/${path}`,
      agent,
      headers,
    };
    if (url.protocol === "http:") return http.request(options).end(text);
    // A request that has no connection yet emits no event when it is destroyed, so its agent must be told.
    const abandoned = new AbortController();
    const withSignal: TlsRequestOptions = { ...options, ...serverName(url.hostname), abandoned: abandoned.signal };
    const request = https.request(withSignal);
    const destroy = request.destroy.bind(request);
    request.destroy = (error) => (destroy(error), abandoned.abort(), request);
    return request.end(text);
  }

  /** Sends a request once. It fails with `Retry` unless a node answers. */
  exchange(address: Address, path: string, data: object | null, ms: number, signal?: AbortSignal) {
    return new Promise<{ status: number; body: object; roundTripMs: number }>((resolve, reject) => {
      signal?.throwIfAborted();
      // The span is sent as a header, because a node of 0.8.0 refuses an unknown field.
      const { traceparent } = (data ?? {}) as { traceparent?: string };
      const text = data ? JSON.stringify(traceparent ? { ...data, traceparent: undefined } : data) : undefined;
      const request = this.request(address, path, text, traceparent);
      if (signal) destroyOnAbort(request, signal);
      // Count the timeout in ticks of a timer. A blocked event loop costs only one tick, however long it lasts, so a
      // pause of this process is not mistaken for a slow node.
      let ticks = TICKS_PER_TIMEOUT;
      let hasProgressed = () => false;
      const timer = setInterval(() => {
        if (hasProgressed()) ticks = TICKS_PER_TIMEOUT;
        else if (--ticks === 0) request.destroy(new Error("timed out"));
      }, ms / TICKS_PER_TIMEOUT);
      request.on("close", () => clearInterval(timer));
      request.on("error", (error) => reject(explain(error, request, this.names.problemOf(address.url.hostname))));
      let [sentAt, hadInterimStatus] = [performance.now(), false];
      request.on("finish", () => (sentAt = performance.now())); // the time to connect does not count
      request.on("information", () => (hadInterimStatus = true));
      request.on("response", (response) => {
        const [status, roundTripMs, { socket }] = [response.statusCode ?? 0, performance.now() - sentAt, response];
        // Restart the timeout whenever bytes arrive, because a large answer on a slow link can take longer than the
        // time limit of an attempt.
        let received = socket.bytesRead;
        hasProgressed = () => {
          const before = received;
          received = socket.bytesRead;
          return received > before;
        };
        // Close the connection after an interim status, or after an answer that is not from Holdfast. The next answer
        // on that connection might belong to the wrong request.
        const fail = () => {
          socket.destroy();
          reject(new Retry(`the answer with HTTP status ${status} is incomplete or not from Holdfast`, true));
        };
        const parts: Buffer[] = [];
        response.on("data", (part: Buffer) => parts.push(part)).on("error", fail);
        response.on("end", () => {
          const body = parsed(Buffer.concat(parts).toString());
          if (!(status === 200 ? "header" in body || "nodeId" in body : "reason" in body)) return fail();
          if (hadInterimStatus) socket.destroy();
          resolve({ status, body, roundTripMs });
        });
      });
    });
  }
}

function parsed(text: string): object {
  try {
    return Object(JSON.parse(text)) as object;
  } catch {
    return {};
  }
}

/** @internal Returns the TLS option for an absolute host name: the name without its final dot, which TLS forbids. */
export function serverName(host: string): { servername?: string } {
  return host.endsWith(".") ? { servername: host.slice(0, -1) } : {};
}

/**
 * @internal Destroys a request when the signal fires. This replaces the request's option `signal`, because that option
 * adds a dozen listeners to each request.
 */
export function destroyOnAbort(request: http.ClientRequest, signal: AbortSignal): void {
  const destroy = () => request.destroy(new Error("aborted"));
  if (signal.aborted) destroy();
  signal.addEventListener("abort", destroy);
  request.on("close", () => signal.removeEventListener("abort", destroy));
}

function explain({ code = "", message }: NodeJS.ErrnoException, request: http.ClientRequest, ofName?: string): Retry {
  if (ofName) return new Retry(ofName);
  if (code === "HPE_INVALID_CONSTANT") {
    return new Retry("this port does not speak HTTP/1; use the HTTP port of the node, such as 7431", true);
  }
  if (/^(?!ERR_SSL).*CERT|^UNABLE_TO_VERIFY/.test(code)) {
    const advice = "check HOLDFAST_TLS_CA or tlsCa, and the host name";
    return new Retry(`its certificate is not trusted: ${message}; ${advice}`);
  }
  let problem = message || code;
  if (/^ERR_SSL.*ALERT_.*(CERTIFICATE|UNKNOWN_CA)/.test(code)) {
    problem = `it refuses the certificate of this client: ${code}; check HOLDFAST_TLS_CERTIFICATE or tlsCertificate`;
  } else if (code === "ECONNRESET" && request.protocol === "http:") {
    problem += "; if this port uses TLS, set HOLDFAST_TLS_CA or tlsCa";
  }
  return new Retry(problem, !!request.socket && !NOT_SENT.includes(code));
}
