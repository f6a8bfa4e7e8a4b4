// Keeps TLS handshakes that outlast their request.
import https from "node:https";
import type { Duplex } from "node:stream";
import type { TLSSocket } from "node:tls";
import type { TlsFiles } from "./credentials.js";
import { MAX_HANDSHAKE_MS } from "./timing.js";

/** @internal The options of a request for a `TlsAgent`. */
export interface TlsRequestOptions extends https.RequestOptions {
  /** Fires when the request no longer needs a connection. */
  abandoned?: AbortSignal;
}

/**
 * @internal
 * When many clients connect, a handshake waits in a queue at the node, and each new one would make that queue
 * longer. So a request gets its connection only after the handshake. If it gives up earlier, the next one takes over.
 */
export class TlsAgent extends https.Agent {
  /** The connections whose request has given up, with the name of their node. */
  readonly #spare = new Map<TLSSocket, string>();
  readonly #secured = new WeakSet<TLSSocket>();

  constructor(
    options: https.AgentOptions,
    private readonly files: TlsFiles,
  ) {
    super({ ...options, maxCachedSessions: 0 }); // a resumed session would keep the previous certificate
  }

  override createConnection(options: TlsRequestOptions, done?: (error: Error | null, socket: Duplex) => void) {
    const node = this.getName(options);
    const socket = [...this.#spare].find(([it, to]) => to === node && !it.destroyed)?.[0] ?? this.#connect(options);
    this.#spare.delete(socket);
    socket.ref();
    if (this.#secured.has(socket)) return socket;
    const end = (error: Error | null = null) => {
      socket.off("secureConnect", end).off("error", end);
      options.abandoned?.removeEventListener("abort", keep);
      done?.(error, socket);
    };
    const keep = () => {
      if (socket.connecting) socket.destroy();
      else this.#spare.set(socket.unref(), node);
      end(new Error("timed out"));
    };
    socket.once("secureConnect", end).once("error", end);
    options.abandoned?.addEventListener("abort", keep);
    return undefined;
  }

  #connect(options: TlsRequestOptions): TLSSocket {
    const withFiles = { ...options, secureContext: this.files.current().context };
    const socket = super.createConnection(withFiles) as TLSSocket;
    const isInUse = () => this.#secured.has(socket) && !this.#spare.has(socket);
    const timer = setTimeout(() => isInUse() || socket.destroy(new Error("timed out")), MAX_HANDSHAKE_MS).unref();
    return socket
      .on("secureConnect", () => this.#secured.add(socket))
      .on("error", () => {}) // a spare connection has no request that listens
      .on("close", () => (clearTimeout(timer), this.#spare.delete(socket)));
  }

  closeSpareConnections(): void {
    this.#spare.forEach((_, socket) => socket.destroy());
  }

  override destroy(): void {
    this.closeSpareConnections();
    super.destroy();
  }
}
