// Knows at which addresses the client reaches the members of its cluster. `_members.py` has the same rules.

// Of an address that has failed, even if the leader is there: a follower can still reach it.
const AVOIDANCE_MS = 30_000;
const REFRESH_INTERVAL_MS = 10_000;

/** @internal What a node says about itself and its cluster. */
export interface Status {
  nodeId?: string;
  leaderId?: string;
  members?: { nodeId: string; endpoint: string; httpPort?: number }[];
}

/** @internal The address of each member by its id, if that is known. */
export type Addresses = Map<string, URL | undefined>;

/** @internal The given addresses, followed by those that the cluster has announced. An address keeps its number. */
export class Members {
  readonly given: number[];
  /** The addresses that calls use. The other given ones are only tried if all of these fail. */
  current: number[];
  #announced = new Map<string, number>();
  readonly #ids = new Map<number, string>();
  readonly #failedAt = new Map<number, number>();
  #answeredAt = -Infinity;
  #refreshedAt = performance.now(); // an answer from a new leader starts a refresh
  #leader = "";
  #turn = 0;
  /** Fallbacks, or -1 after a failure: a load balancer or shared name, and the node used before the leader. */
  #entrance = -1;
  #left = -1;

  constructor(readonly urls: URL[]) {
    this.current = this.given = [...urls.keys()];
  }

  /** Returns the address to try next. */
  afterFailure(node: number): number {
    this.#failedAt.set(node, performance.now());
    if (this.#entrance === node) this.#entrance = -1;
    if (this.#left === node) this.#left = -1;
    const working = this.current.includes(this.#left) ? this.#left : this.#entrance;
    if (working >= 0) return working;
    const others = this.given.filter((it) => !this.current.includes(it));
    const haveAllFailed = this.current.every((it) => (this.#failedAt.get(it) ?? -Infinity) > this.#answeredAt);
    const isLast = node === this.current.at(-1);
    if (others.length > 0 && isLast && haveAllFailed) return others[++this.#turn % others.length]!;
    const failedAt = (it: number) => this.#failedAt.get(it) ?? -Infinity;
    const inTurn = [...this.current.filter((it) => it > node), ...this.current.filter((it) => it <= node)];
    return inTurn.reduce((a, b) => (failedAt(b) < failedAt(a) ? b : a));
  }

  noteId(node: number, id: string): void {
    this.#ids.set(node, id);
  }

  /** Returns the address of the leader, because a follower needs a further round trip to forward a request. */
  afterAnswer(node: number, leader = ""): number {
    this.#answeredAt = performance.now();
    if (this.given.includes(node) && !this.current.includes(node)) this.#entrance = node;
    if (!leader) return node;
    if (leader !== this.#leader && !this.#announced.has(leader)) this.#refreshedAt = -Infinity;
    this.#leader = leader;
    const isLeader = (it: number) => this.#ids.get(it) === leader;
    const found = this.#announced.get(leader) ?? [node, ...this.given].find(isLeader) ?? node;
    if (found === node || performance.now() - (this.#failedAt.get(found) ?? -Infinity) <= AVOIDANCE_MS) return node;
    this.#left = node;
    return found;
  }

  /** Tells whether the caller must now ask for the members. */
  takesRefresh(): boolean {
    if (performance.now() - this.#refreshedAt < REFRESH_INTERVAL_MS) return false;
    this.#refreshedAt = performance.now();
    return true;
  }

  /** Returns the address of each member. Returns no member to a client that uses a proxy at another port. */
  namedIn(node: number, { nodeId, leaderId = "", members = [] }: Status): Addresses {
    [this.#refreshedAt, this.#leader] = [performance.now(), leaderId];
    const { protocol, pathname, port } = this.urls[node]!;
    const used = Number(port || (protocol === "https:" ? 443 : 80));
    const own = members.find((it) => it.nodeId === nodeId)?.httpPort;
    if (pathname !== "/" || own !== used) {
      if (pathname !== "/" || own) this.#refreshedAt = Infinity; // a client behind a proxy need not ask again
      return new Map();
    }
    return new Map(
      members.map(({ nodeId: id, endpoint, httpPort }) => {
        const url = httpPort ? URL.parse(`${protocol}//${endpoint.replace(/\d+$/, String(httpPort))}`) : undefined;
        return [id, url ?? undefined];
      }),
    );
  }

  isMember(node: number): boolean {
    return [...this.#announced.values()].includes(node);
  }

  trusts(id: string, url: URL): boolean {
    return [...this.given, this.#announced.get(id) ?? -1].some((it) => this.urls[it]?.href === url.href);
  }

  /** Replaces the members. One that has not proved its address keeps its earlier one, if it has any. */
  use(members: Addresses): void {
    const announced = new Map([...this.#announced].filter(([id]) => members.has(id)));
    for (const [id, url] of members) {
      const node = this.urls.findIndex((it) => it.href === url?.href);
      if (url) announced.set(id, node >= 0 ? node : this.urls.push(url) - 1);
    }
    this.#announced = announced;
    this.#setCurrent([...announced.values(), ...(announced.size < members.size ? this.given : [])]);
  }

  /** Returns to the given addresses, for another cluster. The learned ones stay until it names its own. */
  forget(): void {
    this.#announced.clear();
    this.#ids.clear();
    this.#refreshedAt = -Infinity;
    this.#setCurrent([...this.current, ...this.given]);
  }

  #setCurrent(nodes: number[]): void {
    this.current = [...new Set(nodes)].sort((a, b) => a - b);
  }
}
