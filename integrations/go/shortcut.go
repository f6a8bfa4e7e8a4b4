package holdfast

import (
	"slices"
	"sync"
	"time"
)

// avoidanceTime is how long the client does not return to an address that has failed, even if the leader is there. A
// follower can reach a leader that the client cannot reach.
const avoidanceTime = 30 * time.Second

// shortcut leads requests to the leader of the cluster, because a follower needs a further round trip to forward them.
type shortcut struct {
	mu       sync.Mutex
	nodeIDs  []string // of each address that has reported its status
	failedAt []time.Time
}

func (s *shortcut) noteNode(node int, id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.nodeIDs[node] = id
}

func (s *shortcut) noteFailure(node int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.failedAt[node] = time.Now()
}

// follow moves a route from a node to the leader that its answer has named.
func (s *shortcut) follow(r *route, node int, leaderID string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if leaderID == "" || leaderID == s.nodeIDs[node] {
		return
	}
	if leader := slices.Index(s.nodeIDs, leaderID); leader >= 0 && time.Since(s.failedAt[leader]) > avoidanceTime {
		r.node.CompareAndSwap(int32(node), int32(leader))
	}
}
