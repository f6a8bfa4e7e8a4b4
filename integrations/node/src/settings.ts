// The settings of a client, with their defaults from the environment.
import { InvalidArgument, checkKeys, millis } from "./errors.js";
import { DEFAULT_TIMEOUT_MS } from "./timing.js";

/** A setting that is not given comes from its variable, such as `HOLDFAST_ACCESS_TOKEN` or `HOLDFAST_TLS_CA`. */
export interface Settings {
  /**
   * How long a call looks for a working node. By default, that is 10 s, and a call waits behind other calls of this
   * client as long as they are answered. A given timeout limits that time too, unless the call may wait longer for a
   * lock.
   */
  timeoutMs?: number;
  accessToken?: string;
  /** Is read for each request, so that a token can be replaced while the program runs. */
  accessTokenFile?: string;
  /**
   * The paths of PEM files, which are read for each new connection. `tlsCa` can be `system`, for the authorities that
   * Node.js trusts.
   */
  tlsCa?: string;
  tlsCertificate?: string;
  tlsKey?: string;
  /** Sends the access token to the given endpoints also without TLS, so that others in the network can read it. */
  allowUnencryptedToken?: boolean;
  /** The identity of the only cluster that the client may use, as `holdfast cluster status` shows it. */
  clusterIdentity?: string;
}

const HTTP_PORT_OFFSET = 30;
const LOOPBACK = /^(localhost|127(\.\d+){3}|\[::1\])$/; // a URL has only valid IP addresses

const variable = (name: string) => process.env[`HOLDFAST_${name}`]?.trim() ?? "";

/** @internal */
export function parseEndpoints(given: readonly string[], hasTls: boolean): URL[] {
  const ofHttp = given.join(",") || variable("HTTP_ENDPOINTS");
  if (!ofHttp && process.env.HOLDFAST_ENDPOINTS !== undefined && !variable("ENDPOINTS")) {
    // Refuse an empty variable instead of using the default. A script has probably failed to set it, and the default
    // cluster on this machine would be the wrong one.
    throw new InvalidArgument("HOLDFAST_ENDPOINTS is empty: name nodes as HOST:PORT,HOST:PORT, or leave it out");
  }
  const text = ofHttp || variable("ENDPOINTS") || "127.0.0.1:7401,127.0.0.1:7402,127.0.0.1:7403";
  // Check the whole text before splitting it. A comma in a password would split the password, and a later error message
  // could show a part of it.
  if (/[@?]/.test(text)) {
    throw new InvalidArgument(
      "an endpoint has a user, a password or a query, and is not shown; each must be like http://lock-1:7431." +
        " The access token is a separate setting",
    );
  }
  return (text.match(/[^,\s]+/g) ?? [text]).map((word) => {
    const whole = word.includes("://") ? word : (hasTls ? "https://" : "http://") + word;
    const url = URL.canParse(whole) ? new URL(whole) : undefined;
    if (!url || !/^https?:$/.test(url.protocol)) {
      throw new InvalidArgument(`endpoint is "${word}"; it must be like http://lock-1:7431`);
    }
    if (hasTls && url.protocol === "http:") {
      throw new InvalidArgument(`endpoint is "${word}", but a TLS file is set; it must begin with https://`);
    }
    // The command line names the client ports. By convention, the HTTP ports have a fixed distance from them.
    if (!ofHttp) url.port = String(Number(url.port || 7401) + HTTP_PORT_OFFSET);
    return url;
  });
}

function allowsUnencryptedToken(given: boolean | undefined): boolean {
  const text = String(given ?? variable("ALLOW_UNENCRYPTED_TOKEN"));
  if (/^(true|false|)$/i.test(text)) return text.toLowerCase() === "true";
  const name = given === undefined ? "HOLDFAST_ALLOW_UNENCRYPTED_TOKEN" : "allowUnencryptedToken";
  throw new InvalidArgument(`${name} is "${text}"; it must be true or false`);
}

const isExposed = (url: URL) => url.protocol === "http:" && !LOOPBACK.test(url.hostname);

/** @internal Refuses endpoints at which an access token would leave this host in clear text. */
export function requireEncryption(urls: URL[]): void {
  const exposed = urls.filter(isExposed).map((it) => it.host);
  if (exposed.length === 0) return;
  throw new InvalidArgument(
    `the access token would reach another host without encryption, at ${exposed.join(", ")}.` +
      " Set tlsCa (HOLDFAST_TLS_CA), or accept that with allowUnencryptedToken (HOLDFAST_ALLOW_UNENCRYPTED_TOKEN=true)",
  );
}

/** @internal */
export function completeSettings(given: Settings): Required<Settings> {
  const settings = {
    timeoutMs: millis("timeoutMs", given.timeoutMs ?? DEFAULT_TIMEOUT_MS, 100, 86_400_000),
    accessToken: given.accessToken ?? variable("ACCESS_TOKEN"),
    accessTokenFile: given.accessTokenFile ?? (given.accessToken ? "" : variable("ACCESS_TOKEN_FILE")),
    tlsCa: given.tlsCa ?? variable("TLS_CA"),
    tlsCertificate: given.tlsCertificate ?? variable("TLS_CERTIFICATE"),
    tlsKey: given.tlsKey ?? variable("TLS_KEY"),
    allowUnencryptedToken: allowsUnencryptedToken(given.allowUnencryptedToken),
    clusterIdentity: given.clusterIdentity ?? variable("CLUSTER_IDENTITY"),
  };
  checkKeys("setting", given, Object.keys(settings));
  if (!/^([0-9a-f]{16})?$/.test(settings.clusterIdentity)) {
    throw new InvalidArgument(
      `clusterIdentity (HOLDFAST_CLUSTER_IDENTITY) is "${settings.clusterIdentity}"; it must be the 16 digits from` +
        " 0-9 and a-f that 'holdfast cluster status' shows as the identity",
    );
  }
  return settings;
}
