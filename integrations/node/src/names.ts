// Looks up host names, so that nobody waits for a name server to reach a node that it already knows. `_names.py` for
// Python has the same rules.
import dns, { type LookupAddress } from "node:dns";
import { isIP, type LookupFunction } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";

const MAX_AGE_MS = 2000; // a restarted pod has a new address at once
const MAX_REFRESH_WAIT_MS = 50; // a working name server answers within this time

const isAddress = (host: string) => isIP(host.replace(/^\[|\]$/g, "")) > 0;

interface Host {
  /** The IP addresses from the last lookup. An address keeps its position as long as the name resolves to it. */
  addresses: LookupAddress[];
  askedAt: number;
  /** It continues if its callers leave. Its result is the error, if there is one. */
  lookup?: Promise<Error | null>;
}

/** @internal The last known addresses of each host name. */
export class Names {
  readonly #hosts = new Map<string, Host>();

  constructor(given: string[]) {
    given.filter((it) => !isAddress(it)).forEach((it) => this.#host(it));
  }

  /** Returns a `lookup` function with which a connection tries each IP address, beginning at the index `slot`. */
  lookupFrom(slot: number): LookupFunction {
    return (name, options, done) =>
      void this.#find(name).then(
        () => {
          const all = this.addressesOf(name, slot);
          return options.all ? done(null, all) : done(null, all[0]!.address, all[0]!.family);
        },
        (error: Error) => done(error, []),
      );
  }

  /** Begins the first lookup of a name that will be needed. */
  prepare(name: string): void {
    if (!isAddress(name) && this.addressesOf(name).length === 0) this.#refresh(name);
  }

  addressesOf(name: string, slot = 0): LookupAddress[] {
    const all = this.#hosts.get(name)?.addresses ?? [];
    return [...all.slice(slot), ...all.slice(0, slot)];
  }

  /** Says so if connections to a host still wait for its first address. */
  problemOf(name: string): string | undefined {
    const host = this.#hosts.get(name);
    return host?.lookup && host.addresses.length === 0 ? `no name server has answered for ${name} yet` : undefined;
  }

  #host(name: string): Host {
    if (!this.#hosts.has(name)) this.#hosts.set(name, { addresses: [], askedAt: -Infinity });
    return this.#hosts.get(name)!;
  }

  async #find(name: string): Promise<void> {
    const host = this.#host(name);
    this.#refresh(name);
    if (host.addresses.length === 0) {
      // If the name server is slow, the first call waits only once for all names.
      this.#hosts.forEach((other, it) => other.askedAt === -Infinity && this.#refresh(it));
      const error = await host.lookup;
      if (error) throw error;
    } else if (host.lookup) {
      await Promise.race([host.lookup, sleep(Math.max(0, host.askedAt + MAX_REFRESH_WAIT_MS - performance.now()))]);
    }
  }

  #refresh(name: string): void {
    const host = this.#host(name);
    if (host.lookup || (host.addresses.length > 0 && performance.now() - host.askedAt < MAX_AGE_MS)) return;
    host.askedAt = performance.now();
    host.lookup = new Promise<Error | null>((resolve) =>
      dns.lookup(name, { all: true }, (error, found) => {
        const before = host.addresses.map((it) => it.address);
        const place = ({ address }: LookupAddress) => [...before, address].indexOf(address);
        if (!error) host.addresses = found.toSorted((a, b) => place(a) - place(b));
        resolve(error);
      }),
    ).finally(() => (host.lookup = undefined));
  }
}
