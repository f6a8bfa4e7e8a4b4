package holdfast

import (
	"cmp"
	"maps"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"holdfast/internal/wire"
)

const (
	// avoidanceTime is how long the client does not return to an address that has failed, even if the leader is there.
	// A follower can reach a leader that the client cannot reach.
	avoidanceTime   = 30 * time.Second
	refreshInterval = 10 * time.Second
)

// members knows at which addresses the client reaches the members of its cluster. It has the given addresses, followed
// by those that the cluster has announced, and an address keeps its number. The clients for Python and Node.js have the
// same rules.
type members struct {
	given []int

	mu          sync.Mutex
	urls        []string
	current     []int // the addresses that calls use; the other given ones are only tried if all of these fail
	announced   map[string]int
	ids         map[int]string // of each address that has reported its status
	failedAt    map[int]time.Time
	failed      map[int]bool // since the last answer
	refreshedAt time.Time
	leader      string
	turn        int
	entrance    int // a load balancer or shared name that has answered; -1 after its failure
	left        int // the address that the client used before it moved to the leader; -1 after its failure
}

func newMembers(urls []string) *members {
	m := &members{urls: slices.Clone(urls), ids: map[int]string{}, failedAt: map[int]time.Time{}, failed: map[int]bool{}}
	for node := range urls {
		m.given = append(m.given, node)
	}
	m.current, m.entrance, m.left = m.given, -1, -1
	m.refreshedAt = time.Now() // an answer from a new leader starts a refresh
	return m
}

func (m *members) url(node int) string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.urls[node]
}

// inUse returns a list that does not change.
func (m *members) inUse() []int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.current
}

// afterFailure returns the address to try next.
func (m *members) afterFailure(node int) int {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.failedAt[node], m.failed[node] = time.Now(), true
	if m.entrance == node {
		m.entrance = -1
	}
	if m.left == node {
		m.left = -1
	}
	if slices.Contains(m.current, m.left) {
		return m.left
	} else if m.entrance >= 0 {
		return m.entrance
	}
	others := slices.DeleteFunc(slices.Clone(m.given), func(it int) bool { return slices.Contains(m.current, it) })
	haveAllFailed := !slices.ContainsFunc(m.current, func(it int) bool { return !m.failed[it] })
	if len(others) > 0 && node == m.current[len(m.current)-1] && haveAllFailed {
		m.turn++
		return others[m.turn%len(others)]
	}
	next := slices.Index(m.current, node) + 1
	inTurn := slices.Concat(m.current[next:], m.current[:next])
	return slices.MinFunc(inTurn, func(a, b int) int { return m.failedAt[a].Compare(m.failedAt[b]) })
}

func (m *members) noteID(node int, id string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.ids[node] = id
}

// afterAnswer returns the address of the leader, because a follower needs a further round trip to forward a request.
func (m *members) afterAnswer(node int, leader string) int {
	m.mu.Lock()
	defer m.mu.Unlock()
	clear(m.failed)
	if node < len(m.given) && !slices.Contains(m.current, node) {
		m.entrance = node
	}
	if leader == "" {
		return node
	}
	found, isKnown := m.announced[leader]
	if !isKnown && leader != m.leader {
		m.refreshedAt = time.Time{}
	}
	m.leader = leader
	if !isKnown && m.ids[node] != leader {
		found = slices.IndexFunc(m.given, func(it int) bool { return m.ids[it] == leader })
		isKnown = found >= 0
	}
	if isKnown && found != node && time.Since(m.failedAt[found]) > avoidanceTime {
		m.left = node
		return found
	}
	return node
}

// takesRefresh reports whether the caller must now ask for the members.
func (m *members) takesRefresh() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if time.Since(m.refreshedAt) < refreshInterval {
		return false
	}
	m.refreshedAt = time.Now()
	return true
}

// namedIn returns the address of each member, which is empty if it is not known. It returns no member to a client that
// uses a proxy at another port.
func (m *members) namedIn(node int, status wire.Status) map[string]string {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.refreshedAt, m.leader = time.Now(), status.LeaderID
	used, err := url.Parse(m.urls[node])
	if err != nil {
		return nil
	}
	port := cmp.Or(used.Port(), map[string]string{"http": "80", "https": "443"}[used.Scheme])
	own := 0
	if at := slices.IndexFunc(status.Members, func(it wire.Member) bool { return it.NodeID == status.NodeID }); at >= 0 {
		own = status.Members[at].HTTPPort
	}
	if used.Path != "" || strconv.Itoa(own) != port {
		if used.Path != "" || own != 0 {
			m.refreshedAt = time.Now().AddDate(100, 0, 0) // a client behind a proxy need not ask again
		}
		return nil
	}
	named := map[string]string{}
	for _, it := range status.Members {
		named[it.NodeID] = ""
		if host, _, err := net.SplitHostPort(it.Endpoint); err == nil && it.HTTPPort != 0 {
			named[it.NodeID] = used.Scheme + "://" + net.JoinHostPort(strings.ToLower(host), strconv.Itoa(it.HTTPPort))
		}
	}
	return named
}

func (m *members) isMember(node int) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Contains(slices.Collect(maps.Values(m.announced)), node)
}

func (m *members) isLearned(address string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Contains(m.urls[len(m.given):], address)
}

func (m *members) trusts(id, address string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	node, isKnown := m.announced[id]
	return isKnown && m.urls[node] == address || slices.Contains(m.urls[:len(m.given)], address)
}

// use replaces the members. One that has not proved its address keeps its earlier one, if it has any.
func (m *members) use(named map[string]string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	announced := map[string]int{}
	for _, id := range slices.Sorted(maps.Keys(named)) {
		if address := named[id]; address != "" {
			if !slices.Contains(m.urls, address) {
				m.urls = append(m.urls, address)
			}
			announced[id] = slices.Index(m.urls, address)
		} else if node, isKnown := m.announced[id]; isKnown {
			announced[id] = node
		}
	}
	m.announced, m.current = announced, slices.Compact(slices.Sorted(maps.Values(announced)))
	if len(announced) < len(named) {
		m.addGiven()
	}
}

// forget returns to the given addresses, for another cluster. The learned ones stay until it names its own.
func (m *members) forget() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.announced, m.refreshedAt = nil, time.Time{}
	clear(m.ids)
	m.addGiven()
}

func (m *members) addGiven() {
	m.current = slices.Compact(slices.Sorted(slices.Values(slices.Concat(m.current, m.given))))
}
