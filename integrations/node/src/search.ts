// Finds the address for the calls of a client, with a race of status requests, and then moves to the leader.
import { announcedIn, type Address, type AddressList, type Status } from "./addresses.js";
import { KnownCluster } from "./known-cluster.js";
import { STEPS, race, raceDelay } from "./race.js";
import { Retry, type Route } from "./route.js";

const TTL_MS = 10_000; // a search has the delays of a renewal with the default TTL
const MIN_OPINION_MS = 500;
const MAX_STATUS_MS = 4000;
const REFRESH_MS = 10_000;
const MIN_REFRESH_MS = 1000;
const LEASE_TIME_MAX_AGE_MS = 10_000;

/** Asks one node for its status, whichever cluster it belongs to. */
type Ask = (route: Route, address: Address, ms: number, signal?: AbortSignal) => Promise<Status>;
type Reported = Status & { sentAt: number };

const rank = (it: Status) => (!it.serving ? 0 : it.leaderId === it.nodeId ? 2 : 1);

/**
 * @internal Searches for a working node, and keeps what the nodes have reported. A search continues even if its callers
 * stop waiting.
 */
export class NodeSearch {
  /** Whether the first contact has decided which cluster the client uses. */
  hasMet = false;
  /** The search that runs. Its result is whether it has found a node. */
  running?: Promise<boolean>;
  #cluster: KnownCluster;
  #leaseTime?: { value: string; seenAt: number };
  #refreshed: { at: number; address?: Address; leader?: string } = { at: -Infinity };
  /**
   * The response times of the last two races. The delay of the next race depends on the shorter one, so that one slow
   * response during an election does not slow down that race.
   */
  #responsesMs = [0, 0];

  constructor(
    private readonly addresses: AddressList,
    private readonly identity: string,
    private readonly route: Route,
    private readonly ask: Ask,
  ) {
    this.#cluster = new KnownCluster("", identity);
  }

  get cluster(): KnownCluster {
    return this.#cluster;
  }

  /** Switches to a cluster. If the id changes, all leases from the previous cluster are lost. */
  changeCluster(cluster: KnownCluster): void {
    if (cluster.id !== this.#cluster.id) this.forgetLeaseTime();
    this.#cluster = cluster;
  }

  noteLeaseTime(value: string | undefined, seenAt: number): void {
    this.#leaseTime = { value: value ?? "0", seenAt };
  }

  forgetLeaseTime(): void {
    this.#leaseTime = undefined;
  }

  recentLeaseTime(): string | undefined {
    const known = this.#leaseTime;
    return known && performance.now() - known.seenAt <= LEASE_TIME_MAX_AGE_MS ? known.value : undefined;
  }

  delay(ttlMs: number): number {
    return raceDelay(ttlMs, Math.min(...this.#responsesMs));
  }

  noteResponse(ms: number): void {
    this.#responsesMs = [this.#responsesMs[1]!, ms];
  }

  /**
   * Starts a search, unless one is running. The promise is rejected only during the first contact. Later searches
   * return false instead, and a call gets the error from its own request.
   */
  start(): Promise<boolean> {
    if (!this.running) {
      this.running = this.#find()
        .catch((error: unknown) => (this.hasMet ? false : Promise.reject(error as Error)))
        .finally(() => (this.running = undefined));
      // Prevent an unhandled rejection if all callers have stopped waiting.
      this.running.catch(() => {});
    }
    return this.running;
  }

  async #find(): Promise<boolean> {
    const [delayMs, isFirstContact] = [this.delay(TTL_MS), !this.hasMet];
    const won = await race(this.addresses, this.route, delayMs, async (address, signal) => {
      const status = await this.#status(this.route, address, STEPS * delayMs, signal);
      this.#requireValid(status, isFirstContact);
      return status;
    });
    if (!won) return false;
    const [address, status] = won;
    this.noteResponse(performance.now() - status.sentAt);
    if (isFirstContact) await this.#compare(address, status);
    else {
      this.changeCluster(this.#cluster.after(KnownCluster.of(status)));
      this.#learn(address, status);
    }
    this.route.failures.noteStatus(address.url.origin);
    return true;
  }

  async #status(route: Route, address: Address, ms: number, signal?: AbortSignal): Promise<Reported> {
    const sentAt = performance.now();
    return { ...(await this.ask(route, address, ms, signal)), sentAt };
  }

  /**
   * Throws `Retry` unless a node can win the search. At the first contact, any node can win, except that it must report
   * a cluster id if the user has set an identity. Later, the node must be serving, and must belong to the client's
   * cluster or to one that was restored from it.
   */
  #requireValid(status: Status, isFirstContact: boolean): void {
    const reported = KnownCluster.of(status);
    const objection = !isFirstContact && this.#cluster.after(reported).objection(reported);
    if (objection) throw new Retry(objection);
    if (isFirstContact ? this.identity && !reported.id : !status.serving) {
      const why = status.troubles?.[0]?.message;
      throw new Retry(`node ${status.nodeId} does not serve${why ? `: ${why}` : ""}`);
    }
  }

  /**
   * Completes the first contact: asks the other configured addresses and the leader, and chooses the cluster. Otherwise
   * two clients with the same endpoints could get the same lock from two clusters.
   */
  async #compare(first: Address, status: Reported): Promise<void> {
    const { addresses } = this;
    const configured = addresses.inOrder().filter((it) => addresses.isConfigured(it));
    const leader = status.leaderId !== status.nodeId && announcedIn(first, status).get(status.leaderId ?? "");
    const others = new Set([...configured, ...(leader && addresses.mayUse(leader) ? [addresses.of(leader)] : [])]);
    others.delete(first);
    const answers = new Map([[first, status]]);
    const ms = Math.min(Math.max(2 * (performance.now() - status.sentAt), MIN_OPINION_MS), MAX_STATUS_MS);
    await Promise.allSettled([...others].map(async (it) => answers.set(it, await this.#status(this.route, it, ms))));
    const answered = configured.filter((it) => answers.has(it));
    this.changeCluster(this.#cluster.choose(answered.map((it) => [it.url.origin, KnownCluster.of(answers.get(it)!)])));
    // Each node moves to the front in turn, so the best one must come last: the leader, or else a node that is serving.
    for (const [address, it] of [...answers].sort(([, a], [, b]) => rank(a) - rank(b))) {
      if ((it.clusterId ?? "") === this.#cluster.id && this.#learn(address, it)) addresses.moveToFront(address);
    }
    this.#refreshed = { at: performance.now(), address: addresses.first, leader: status.leaderId };
    this.hasMet = Boolean(this.#cluster.id) || answers.values().some((it) => it.serving);
  }

  /**
   * Records the members and the lease time from the status of a node. Returns false, and records nothing, if the node
   * belongs to another cluster or epoch.
   */
  #learn(address: Address, status: Reported): boolean {
    const reported = KnownCluster.of(status);
    if (this.#cluster.objection(reported)) return false;
    this.addresses.learn(address, status);
    this.#refreshed.at = performance.now();
    if (status.serving) {
      // The client learns the epoch here, because only a status contains it. Nodes of version 0.8.0 do not report it.
      this.changeCluster(this.#cluster.after(reported));
      this.noteLeaseTime(status.leaseTime, status.sentAt);
    }
    return true;
  }

  /**
   * Refreshes the list of members in the background, from a node that has just answered. It does so if the list is old,
   * or sooner if the leader or the address in use has changed.
   */
  refresh(route: Route, address: Address, leader?: string): void {
    const last = this.#refreshed;
    const isSame = last.address === this.addresses.first && last.leader === leader;
    if (performance.now() - last.at < (isSame ? REFRESH_MS : MIN_REFRESH_MS)) return;
    this.#refreshed = { at: performance.now(), address: this.addresses.first, leader };
    this.#followLeader(route, address).catch(() => {}); // the next call or refresh finds out about a failure
  }

  /** Asks a node who the leader is, and moves the calls there as soon as the leader has answered a status request. */
  async #followLeader(route: Route, address: Address): Promise<void> {
    const status = await this.#status(route, address, MAX_STATUS_MS);
    const leader = this.#learn(address, status) && this.addresses.addressOf(status.leaderId);
    if (!leader || leader === this.addresses.first || route.isClosed) return;
    // Use a short time limit. If a firewall blocks the leader's address, the open request keeps the program from
    // exiting until it times out.
    const ofLeader = await this.#status(route, leader, 4 * this.delay(TTL_MS));
    if (!this.#learn(leader, ofLeader) || rank(ofLeader) < 2) return;
    this.addresses.moveToFront(leader);
    this.#refreshed.address = leader;
  }
}
