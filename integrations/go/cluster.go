package holdfast

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// lastOpinion is how long the client waits for the id of a node after most addresses have agreed.
const lastOpinion = 500 * time.Millisecond

// electionTime is how long NO_LEADER shows that a node of the own cluster runs.
const electionTime = 15 * time.Second

// clusterIdentity says to which cluster the client belongs. Two clusters would grant the same lock twice.
type clusterIdentity struct {
	own        atomic.Pointer[string]
	mu         sync.Mutex
	ofNode     map[int]string    // what each address has last shown since the own cluster has answered
	electingAt map[int]time.Time // when each address has last answered that the own cluster has no leader
	comparison *comparison       // while one runs
}

// noCluster stands for an address whose last request has failed.
const noCluster = "-"

// comparison asks all addresses for their cluster. It continues if its callers leave.
type comparison struct {
	done chan struct{}
	err  *Error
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
		return otherCluster(fmt.Sprintf("it belongs to the cluster %s, not to %s", id, n.cluster.id()), false)
	}
	return nil
}

// otherCluster says that an address leads to another cluster, and that another address can succeed.
func otherCluster(problem string, mayHaveHappened bool) *Error {
	return &Error{Err: ErrUnavailable, Reason: "OTHER_CLUSTER", Message: problem, MayHaveHappened: mayHaveHappened}
}

// noteCluster reports whether an address leads to the client's cluster. If most given addresses lead to the same
// other cluster and the rest have failed, the client's was restored or replaced, and the client continues there. Learned
// addresses count only beside a given one, because the program has not named them.
func (n *nodes) noteCluster(node int, id string) bool {
	c := &n.cluster
	c.mu.Lock()
	defer c.mu.Unlock()
	if id != noCluster {
		delete(c.electingAt, node)
	}
	if id == c.id() {
		clear(c.ofNode)
	} else if c.ofNode[node] = id; c.id() != "" {
		others := slices.DeleteFunc(slices.Sorted(maps.Values(c.ofNode)), func(it string) bool { return it == noCluster })
		current := n.members.inUse()
		given := n.members.given
		isNamed := c.areShown(given) && slices.ContainsFunc(given, func(it int) bool { return c.ofNode[it] != noCluster })
		isMajority := isNamed && (c.isMajority(given) || c.isMajority(current))
		if len(slices.Compact(others)) == 1 && c.areShown(current) && isMajority && !c.isElecting(current) {
			c.own.Store(&others[0])
			n.members.forget()
			clear(c.ofNode)
			n.leaseTime.forget()
		}
	}
	return id == c.id()
}

func (c *clusterIdentity) noteNoLeader(node int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.electingAt == nil {
		c.electingAt = map[int]time.Time{}
	}
	c.electingAt[node] = time.Now()
}

// isElecting reports whether most members answer without a leader, which shows that the own cluster exists.
func (c *clusterIdentity) isElecting(nodes []int) bool {
	recent := slices.DeleteFunc(slices.Clone(nodes), func(it int) bool { return time.Since(c.electingAt[it]) > electionTime })
	return 2*len(recent) > len(nodes)
}

func (c *clusterIdentity) areShown(nodes []int) bool {
	return !slices.ContainsFunc(nodes, func(it int) bool { return c.ofNode[it] == "" })
}

// isMajority reports whether most of some addresses have shown a cluster, and the rest have failed.
func (c *clusterIdentity) isMajority(nodes []int) bool {
	answering := slices.DeleteFunc(slices.Clone(nodes), func(it int) bool { return c.ofNode[it] == noCluster })
	return c.areShown(nodes) && 2*len(answering) > len(nodes)
}

// adoptCluster takes the cluster of the first answer, unless another address leads to another one.
func (n *nodes) adoptCluster(ctx context.Context, first int, id string) *Error {
	c := &n.cluster
	c.mu.Lock()
	if c.comparison == nil && c.id() == "" {
		started := &comparison{done: make(chan struct{})}
		c.comparison = started
		n.client.tasks.start(func() {
			started.err = n.compareClusters(n.client.life, first, id)
			c.mu.Lock()
			defer c.mu.Unlock()
			c.comparison = nil
			close(started.done)
		})
	}
	running := c.comparison
	c.mu.Unlock()
	if running == nil {
		return nil
	}
	select {
	case <-running.done:
	case <-ctx.Done():
		return cancelled(ctx)
	}
	if running.err == nil {
		return nil
	}
	own := *running.err // each caller changes its error
	return &own
}

func (n *nodes) compareClusters(ctx context.Context, first int, id string) *Error {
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
