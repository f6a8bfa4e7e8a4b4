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

	"holdfast/internal/wire"
)

// address is one way to a node. A host name with several IP addresses has an address for each.
type address struct {
	url  string
	slot int
}

// addressList has the configured endpoints, which always stay, and those that the members announce. It begins with
// the address that answered last.
type addressList struct {
	configured []string
	names      *names
	mayUse     func(announced string) bool

	mu        sync.Mutex
	order     []address
	announced map[string]string  // by the id of the member
	ids       map[address]string // the node that answered last at each address
}

func (l *addressList) first() address {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.order[0]
}

func (l *addressList) inOrder() []address {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.update())
}

// update brings the order up to date with the members and their names. Its caller has the mutex.
func (l *addressList) update() []address {
	announced := slices.DeleteFunc(slices.Sorted(maps.Values(l.announced)), func(it string) bool { return !l.mayUse(it) })
	var known []address
	for _, it := range slices.Concat(l.configured, announced) {
		for slot := range l.names.count(hostOf(it)) {
			known = append(known, address{it, slot})
		}
	}
	l.order = slices.DeleteFunc(l.order, func(it address) bool { return !slices.Contains(known, it) })
	for _, it := range known {
		if !slices.Contains(l.order, it) {
			l.order = append(l.order, it)
		}
	}
	return l.order
}

// moveToFront lets the next calls use an address that has won a race.
func (l *addressList) moveToFront(a address) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if at := slices.Index(l.update(), a); at > 0 {
		l.order = slices.Insert(slices.Delete(l.order, at, at+1), 0, a)
	}
}

// moveToBack lets the next race ask the other addresses first, because a call has failed at this one.
func (l *addressList) moveToBack(a address) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, hasAnswered := l.ids[a]; hasAnswered {
		l.ids[a] = ""
	}
	if at := slices.Index(l.update(), a); at >= 0 {
		l.order = append(slices.Delete(l.order, at, at+1), a)
	}
}

func (l *addressList) hasAnswers() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.ids) > 0
}

// isShared reports whether a new connection to an address can lead to another node, as at a load balancer.
func (l *addressList) isShared(a address) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.ids) > 0 && !slices.Contains(slices.Collect(maps.Values(l.announced)), a.url)
}

// addressOf returns the address at which a member has answered, or else the one that it announces.
func (l *addressList) addressOf(nodeID string) (_ address, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if at := slices.IndexFunc(l.order, func(it address) bool { return nodeID != "" && l.ids[it] == nodeID }); at >= 0 {
		return l.order[at], true
	}
	announced := address{url: l.announced[nodeID]}
	return announced, slices.Contains(l.order, announced)
}

// learn records which node has answered at an address, and updates the addresses of the members from its status.
func (l *addressList) learn(a address, status wire.Status) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ids[a] = status.NodeID
	// If the node knows no leader, its list of members can only add addresses, not remove any. Such a node may have
	// been removed from the cluster, so its list can be out of date.
	maps.DeleteFunc(l.announced, func(id, _ string) bool {
		return status.LeaderID != "" && !slices.ContainsFunc(status.Members, func(it wire.Member) bool { return it.NodeID == id })
	})
	maps.Copy(l.announced, announcedIn(a, status))
	for _, it := range l.update() {
		l.names.prepare(hostOf(it.url))
	}
}

// announcedIn returns the HTTP URL of each member. The result is empty if the client has reached the node through a
// proxy with another port or a path. Such a client keeps using only its configured endpoints.
func announcedIn(a address, status wire.Status) map[string]string {
	used, err := url.Parse(a.url)
	if err != nil || used.Path != "" {
		return nil
	}
	port := cmp.Or(used.Port(), map[string]string{"http": "80", "https": "443"}[used.Scheme])
	isDirect := func(it wire.Member) bool { return it.NodeID == status.NodeID && strconv.Itoa(it.HTTPPort) == port }
	if !slices.ContainsFunc(status.Members, isDirect) {
		return nil
	}
	announced := map[string]string{}
	for _, it := range status.Members {
		if host, _, err := net.SplitHostPort(it.Endpoint); err == nil && it.HTTPPort != 0 {
			announced[it.NodeID] = used.Scheme + "://" + net.JoinHostPort(strings.ToLower(host), strconv.Itoa(it.HTTPPort))
		}
	}
	return announced
}
