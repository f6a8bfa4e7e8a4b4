package holdfast

import (
	"fmt"
	"slices"
)

const identityDigits = 16

// knownCluster is the cluster that a client uses. A client never changes to another identity or to a lower epoch,
// because two clusters would grant the same lock twice. The rule is in docs/developers/failover.md.
type knownCluster struct {
	id       string // changes with each restore; empty until a node has reported one
	identity string // the end of the id, which a restore keeps; empty while any identity is permitted
	epoch    int64  // rises with each restore
}

func clusterOf(id string, epoch int64) knownCluster {
	return knownCluster{id, id[max(0, len(id)-identityDigits):], epoch}
}

func (c knownCluster) isForeign(other knownCluster) bool {
	return other.id != "" && c.identity != "" && other.identity != c.identity
}

// objection tells why a node of a cluster must not be used. It is empty if the node may be used.
func (c knownCluster) objection(other knownCluster) string {
	switch {
	case c.isForeign(other):
		return fmt.Sprintf("it belongs to the cluster with the identity %s, not to %s; correct the endpoints or"+
			" HOLDFAST_CLUSTER_IDENTITY, and restart this program", other.identity, c.identity)
	case other.id != "" && c.id != "" && other.id != c.id:
		return fmt.Sprintf("it belongs to another epoch of the cluster, with the id %s, not %s", other.id, c.id)
	}
	return ""
}

// after returns the cluster to use after a node has reported the other one. That is the other cluster if its identity
// is permitted, and either the client knows no cluster yet or the other epoch is higher. Otherwise the client keeps its
// cluster.
func (c knownCluster) after(other knownCluster) knownCluster {
	if other.id != "" && !c.isForeign(other) && (c.id == "" || other.epoch > c.epoch) {
		return other
	}
	return c
}

// choose returns the cluster with the highest epoch among those that the endpoints of a new client report. It fails if
// the endpoints belong to different clusters.
func (c knownCluster) choose(reported []*report) (knownCluster, *Error) {
	named := slices.DeleteFunc(slices.Clone(reported), func(it *report) bool { return it.cluster.id == "" })
	permitted := slices.DeleteFunc(slices.Clone(named), func(it *report) bool { return c.isForeign(it.cluster) })
	if len(named) == 0 {
		return c, nil
	} else if len(permitted) == 0 {
		return c, newError(ErrInvalid, "OTHER_CLUSTER", "%s: %s", named[0].from.url, c.objection(named[0].cluster))
	}
	newest := slices.MaxFunc(permitted, func(a, b *report) int { return int(a.cluster.epoch - b.cluster.epoch) })
	for _, it := range permitted {
		if newest.cluster.isForeign(it.cluster) || it.cluster.id != newest.cluster.id && it.Epoch == newest.Epoch {
			return c, newError(ErrInvalid, "OTHER_CLUSTER",
				"%s belongs to the cluster %s, and %s to %s: name the nodes of one cluster only",
				newest.from.url, newest.cluster.id, it.from.url, it.cluster.id)
		}
	}
	return c.after(newest.cluster), nil
}
