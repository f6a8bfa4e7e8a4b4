package holdfast

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// lastOpinion is how long the client waits for the id of a node after most addresses have agreed.
const lastOpinion = 500 * time.Millisecond

// clusterIdentity says to which cluster the client belongs. Two clusters would grant the same lock twice.
type clusterIdentity struct {
	own       atomic.Pointer[string]
	comparing chan struct{} // held by the caller that compares the addresses
	mu        sync.Mutex
	ofNode    []string // the cluster that has last answered at each address
}

// id is empty until a node has named its cluster.
func (c *clusterIdentity) id() string {
	if id := c.own.Load(); id != nil {
		return *id
	}
	return ""
}

// checkCluster refuses the answer of another cluster. A new cluster has no id yet.
func (n *nodes) checkCluster(ctx context.Context, node int, id string) *Error {
	if id == "" {
		return nil
	}
	if n.cluster.id() == "" {
		if err := n.adoptCluster(ctx, node, id); err != nil {
			return err
		}
	}
	if !n.noteCluster(node, id) {
		return nodeFailure(fmt.Sprintf("it belongs to the cluster %s, not to %s", id, n.cluster.id()), false)
	}
	return nil
}

// noteCluster reports whether an address leads to the client's cluster. If all addresses lead to the same other
// cluster, the client's was restored from a backup or replaced, and the client continues there.
func (n *nodes) noteCluster(node int, id string) bool {
	c := &n.cluster
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ofNode[node] = id
	if id != "" && id != c.id() && !slices.ContainsFunc(c.ofNode, func(it string) bool { return it != id }) {
		c.own.Store(&id)
		n.leaseTime.forget()
	}
	return id == c.id()
}

// adoptCluster takes the cluster of the first answer, unless another address leads to another one.
func (n *nodes) adoptCluster(ctx context.Context, first int, id string) *Error {
	select {
	case n.cluster.comparing <- struct{}{}:
		defer func() { <-n.cluster.comparing }()
	case <-ctx.Done():
		return cancelled(ctx)
	}
	if n.cluster.id() != "" {
		return nil
	}
	for node, other := range n.askForClusters(ctx, first) {
		if other != "" && other != id {
			return newError(ErrInvalid, "OTHER_CLUSTER",
				"%s belongs to the cluster %s, and %s to %s: name the nodes of one cluster only",
				n.config.Endpoints[first], id, n.config.Endpoints[node], other)
		}
	}
	if ctx.Err() != nil {
		return cancelled(ctx)
	}
	n.cluster.own.Store(&id)
	return nil
}

// askForClusters returns the cluster of each other node that answers in time.
func (n *nodes) askForClusters(ctx context.Context, first int) []string {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	ids := make([]string, len(n.config.Endpoints))
	timer := time.AfterFunc(maxAttempt, cancel)
	defer timer.Stop()
	var others atomic.Int32
	var asking sync.WaitGroup
	for node := range ids {
		if node == first {
			continue
		}
		asking.Go(func() {
			received, err := n.exchange(ctx, call{path: statusPath, route: &n.calls, attempt: maxAttempt}, node)
			if err != nil || received.answer.ClusterID == "" {
				return
			}
			ids[node] = received.answer.ClusterID
			if int(others.Add(1)) == len(ids)/2 {
				timer.Reset(n.allowForDistance(lastOpinion))
			}
		})
	}
	asking.Wait()
	return ids
}
