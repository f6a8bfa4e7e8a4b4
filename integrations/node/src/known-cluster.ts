// The cluster that a client uses. The rule is in docs/developers/failover.md, and the same in all clients.
import { InvalidArgument } from "./errors.js";

const IDENTITY_DIGITS = 16;

/**
 * @internal The cluster that a client uses. A client never changes to another identity or to a lower epoch, because two
 * clusters would grant the same lock twice.
 */
export class KnownCluster {
  constructor(
    /** Changes with each restore. It is empty until a node has reported one. */
    readonly id: string,
    /** The end of the id, which a restore keeps. It is empty while any identity is permitted. */
    readonly identity: string,
    /** Rises with each restore. */
    readonly epoch = 0,
  ) {}

  static of({ clusterId = "", epoch }: { clusterId?: string; epoch?: string }): KnownCluster {
    return new KnownCluster(clusterId, clusterId.slice(-IDENTITY_DIGITS), Number(epoch ?? 0));
  }

  isForeign(other: KnownCluster): boolean {
    return Boolean(other.id && this.identity) && other.identity !== this.identity;
  }

  /** Tells why a node of a cluster must not be used. */
  objection(other: KnownCluster): string | undefined {
    if (this.isForeign(other)) {
      return (
        `it belongs to the cluster with the identity ${other.identity}, not to ${this.identity}; correct the` +
        " endpoints or HOLDFAST_CLUSTER_IDENTITY, and restart this program"
      );
    }
    if (!other.id || !this.id || other.id === this.id) return undefined;
    return `it belongs to another epoch of the cluster, with the id ${other.id}, not ${this.id}`;
  }

  /**
   * Returns the cluster to use after a node has reported the other one. That is the other cluster if its identity is
   * permitted, and either the client knows no cluster yet or the other epoch is higher. Otherwise the client keeps its
   * cluster.
   */
  after(other: KnownCluster): KnownCluster {
    return other.id && !this.isForeign(other) && (!this.id || other.epoch > this.epoch) ? other : this;
  }

  /**
   * Returns the cluster with the highest epoch among those that the endpoints of a new client report. Throws if the
   * endpoints belong to different clusters.
   */
  choose(reported: [endpoint: string, cluster: KnownCluster][]): KnownCluster {
    const named = reported.filter(([, it]) => it.id);
    const permitted = named.filter(([, it]) => !this.isForeign(it));
    if (named[0] && !permitted[0]) {
      throw new InvalidArgument(`${named[0][0]}: ${this.objection(named[0][1])}`, "OTHER_CLUSTER");
    }
    const [endpoint, newest] = permitted.toSorted(([, a], [, b]) => b.epoch - a.epoch)[0] ?? ["", this];
    const rival = permitted.find(([, it]) => newest.isForeign(it) || (it.id !== newest.id && it.epoch === newest.epoch));
    if (!rival) return this.after(newest);
    const both = `${endpoint} belongs to the cluster ${newest.id}, and ${rival[0]} to ${rival[1].id}`;
    throw new InvalidArgument(`${both}: name the nodes of one cluster only`, "OTHER_CLUSTER");
  }
}
