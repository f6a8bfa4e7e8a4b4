// The addresses at which a client can reach its cluster, beginning with the one that answered last.
import type { Names } from "./names.js";

/** @internal What a node says about itself and its cluster. */
export interface Status {
  nodeId?: string;
  leaderId?: string;
  clusterId?: string;
  epoch?: string;
  leaseTime?: string;
  serving?: boolean;
  troubles?: { message?: string }[];
  members?: { nodeId: string; endpoint: string; httpPort?: number }[];
}

/**
 * @internal One way to reach a node. A host name with several IP addresses has one `Address` for each. Equal addresses
 * are the same object.
 */
export interface Address {
  readonly url: URL;
  readonly slot: number;
}

/** @internal The configured endpoints, which always stay, and those that the members announce. */
export class AddressList {
  readonly #all = new Map<string, Address>();
  #order: Address[];
  #announced = new Map<string, URL>();
  /** The node that answered last at each address. */
  readonly #ids = new Map<Address, string>();

  constructor(
    private readonly configured: URL[],
    private readonly names: Names,
    readonly mayUse: (announced: URL) => boolean,
  ) {
    this.#order = [this.of(configured[0]!)];
  }

  get first(): Address {
    return this.#order[0]!;
  }

  get hasAnswers(): boolean {
    return this.#ids.size > 0;
  }

  of(url: URL, slot = 0): Address {
    return this.#all.getOrInsert(`${url.href} ${slot}`, { url, slot });
  }

  inOrder(): Address[] {
    const known = [...this.configured, ...this.#announced.values().filter(this.mayUse)].flatMap((url) => {
      const length = Math.max(1, this.names.addressesOf(url.hostname).length);
      return Array.from({ length }, (_, slot) => this.of(url, slot));
    });
    return (this.#order = [...new Set([...this.#order.filter((it) => known.includes(it)), ...known])]);
  }

  /** Lets the next calls use an address that has won a race. */
  moveToFront(address: Address): void {
    if (address !== this.first) this.inOrder().sort((a, b) => Number(b === address) - Number(a === address));
  }

  /** Lets the next race ask the other addresses first, because a call has failed at this one. */
  moveToBack(address: Address): void {
    if (this.#ids.has(address)) this.#ids.set(address, "");
    this.inOrder().sort((a, b) => Number(a === address) - Number(b === address));
  }

  isConfigured({ url }: Address): boolean {
    return this.configured.some((it) => it.href === url.href);
  }

  /** Tells whether a new connection to an address can lead to another node, as at a load balancer. */
  isShared({ url }: Address): boolean {
    return this.hasAnswers && !this.#announced.values().some((it) => it.href === url.href);
  }

  /** Returns the address at which a member has answered, or else the one that it announces. */
  addressOf(nodeId = ""): Address | undefined {
    const [known, announced] = [this.inOrder(), this.#announced.get(nodeId)?.href];
    return known.find((it) => nodeId && this.#ids.get(it) === nodeId) ?? known.find((it) => it.url.href === announced);
  }

  /** Records which node has answered at an address, and updates the addresses of the members from its status. */
  learn(address: Address, status: Status): void {
    this.#ids.set(address, status.nodeId ?? "");
    // If the node knows no leader, its list of members can only add addresses, not remove any. Such a node may have
    // been removed from the cluster, so its list can be out of date.
    const isKept = (id: string) => !status.leaderId || status.members?.some((it) => it.nodeId === id);
    this.#announced = new Map([...this.#announced.entries().filter(([id]) => isKept(id)), ...announcedIn(address, status)]);
    for (const url of this.#announced.values().filter(this.mayUse)) this.names.prepare(url.hostname);
    this.inOrder();
  }
}

/**
 * @internal Returns the HTTP URL of each member. The result is empty if the client has reached the node through a proxy
 * with another port or a path. Such a client keeps using only its configured endpoints.
 */
export function announcedIn({ url }: Address, { nodeId, members = [] }: Status): Map<string, URL> {
  const used = Number(url.port || (url.protocol === "https:" ? 443 : 80));
  if (url.pathname !== "/" || members.find((it) => it.nodeId === nodeId)?.httpPort !== used) return new Map();
  return new Map(
    members.flatMap(({ nodeId: id, endpoint, httpPort }) => {
      const announced = httpPort && URL.parse(`${url.protocol}//${endpoint.replace(/\d+$/, String(httpPort))}`);
      return announced ? [[id, announced] as const] : [];
    }),
  );
}
