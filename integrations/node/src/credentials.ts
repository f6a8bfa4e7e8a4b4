// The access token and the TLS files of a client, which can change while it runs.
import { X509Certificate, createPrivateKey } from "node:crypto";
import { readFileSync, statSync } from "node:fs";
import { createSecureContext, type SecureContext } from "node:tls";
import { InvalidArgument, warn } from "./errors.js";

const MAX_WRITE_MS = 10_000; // after its last change, a file of tokens can be incomplete
const PEM_BLOCK = /-----BEGIN ([A-Z0-9 ]+)-----.*?-----END \1-----/gs;

function read(file: string): string {
  try {
    return new TextDecoder().decode(readFileSync(file));
  } catch (error) {
    throw new InvalidArgument(`cannot read ${file}: ${(error as Error).message}`);
  }
}

/** @internal A given token, or the first one in a file, which is read for each request. */
export class AccessToken {
  #last: string;

  constructor(
    token: string,
    private readonly file: string,
  ) {
    this.#last = file ? this.#read().token : token.trim();
    if (!/^[!-~]*$/.test(this.#last)) throw new InvalidArgument("the access token must be one word of printable ASCII");
  }

  get(): string {
    if (!this.file) return this.#last;
    try {
      const { token, text } = this.#read();
      const canBeCut = text.endsWith(token) && token.length < this.#last.length;
      if (!canBeCut || Math.abs(Date.now() - statSync(this.file).mtimeMs) >= MAX_WRITE_MS) this.#last = token;
    } catch {
      // A file that is being replaced can be empty or missing for a moment.
    }
    return this.#last;
  }

  /** Reads the file as a node does: "#" begins a comment at the start of a line or after a space. */
  #read(): { token: string; text: string } {
    const text = read(this.file);
    const token = text.replace(/(^|[ \t])#.*/gm, "").trim().split("\n")[0]!.trim();
    if (/^[!-~]+$/.test(token)) return { token, text };
    throw new InvalidArgument(`the access token in ${this.file} must be one word of printable ASCII, saved as UTF-8`);
  }
}

/** @internal The authority, the certificate and the key, which are read for each new connection. */
export class TlsFiles {
  #texts: (string | undefined)[];
  #context: SecureContext;
  #problem = "";

  /** @param files the three paths, each of which can be empty */
  constructor(private readonly files: readonly string[]) {
    const [, certificate, key] = files;
    if (key && !certificate) {
      throw new InvalidArgument(`the key is ${key}, but tlsCertificate (HOLDFAST_TLS_CERTIFICATE) is not set`);
    }
    this.#texts = this.#read();
    this.#context = this.#load(this.#texts);
  }

  /** Returns the last files that were valid together. It reports invalid ones once. */
  current(): { context: SecureContext; pem: { ca?: string; cert?: string; key?: string } } {
    try {
      const texts = this.#read(this.#texts);
      const changed = texts.findIndex((it, i) => it !== this.#texts[i] && isIncomplete(it));
      if (changed >= 0) throw new InvalidArgument(`${this.files[changed]} is incomplete`);
      if (texts.some((it, i) => it !== this.#texts[i])) {
        this.#checkKey(texts);
        [this.#context, this.#texts] = [this.#load(texts), texts];
      }
      this.#problem = "";
    } catch (error) {
      const { message } = error as Error;
      if (message !== this.#problem) warn(`The previous TLS files stay in use: ${message}`);
      this.#problem = message;
    }
    return { context: this.#context, pem: pemOf(this.#texts) };
  }

  #read(previous: (string | undefined)[] = []): (string | undefined)[] {
    return this.files.map((file, i) => {
      if (!file || file === "system") return undefined;
      return previous[i] === undefined || statSync(file).isFile() ? read(file) : previous[i]; // a pipe is read once
    });
  }

  /** OpenSSL accepts a key of another type than its certificate, and then shows no certificate. */
  #checkKey(texts: (string | undefined)[]): void {
    const { cert, key } = pemOf(texts);
    if (cert && key && !new X509Certificate(cert).checkPrivateKey(createPrivateKey(key))) {
      throw new InvalidArgument(`the key does not belong to the certificate in ${this.files[1]}`);
    }
  }

  #load(texts: (string | undefined)[]): SecureContext {
    try {
      return createSecureContext(pemOf(texts));
    } catch (error) {
      throw new InvalidArgument(`cannot use the TLS files ${this.files.filter(Boolean)}: ${(error as Error).message}`);
    }
  }
}

const pemOf = ([ca, cert, key]: (string | undefined)[]) => ({ ca, cert, key: key ?? cert });

/** Node.js accepts such a file of authorities, and then trusts fewer of them or others. */
function isIncomplete(text = ""): boolean {
  const rest = text.replace(PEM_BLOCK, "");
  return rest === text || rest.includes("-----");
}
