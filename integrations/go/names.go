package holdfast

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"
)

const (
	maxAddressAge  = 2 * time.Second       // a restarted pod has a new address at once
	maxRefreshWait = 50 * time.Millisecond // a working name server answers within this time
)

// names keeps the last known addresses of each host name, so that nobody waits for a name server to reach a node that
// it already knows. The clients for Python and Node.js have the same rules.
type names struct {
	life   context.Context
	start  func(task func())
	lookUp func(ctx context.Context, name string) ([]string, error) // nil if the program opens the connections
	given  []string

	mu    sync.Mutex
	hosts map[string]*knownHost
}

type knownHost struct {
	addresses []string // each keeps its position while the name has it
	askedAt   time.Time
	lookup    chan struct{} // is closed at the end of the last lookup, which continues if its callers leave
	isAsking  bool
	err       error
}

// dial tries each IP address of a host name, beginning with the one at the index slot.
func (n *names) dial(ctx context.Context, network, address string, slot int) (net.Conn, error) {
	var dialer net.Dialer
	name, port, err := net.SplitHostPort(address)
	if err != nil || net.ParseIP(name) != nil {
		return dialer.DialContext(ctx, network, address)
	}
	addresses, err := n.find(ctx, name)
	slot = min(slot, len(addresses))
	for tried, it := range slices.Concat(addresses[slot:], addresses[:slot]) {
		if end, ok := ctx.Deadline(); ok {
			dialer.Timeout = max(time.Until(end)/time.Duration(len(addresses)-tried), minAttempt)
		}
		var connection net.Conn
		if connection, err = dialer.DialContext(ctx, network, net.JoinHostPort(it, port)); err == nil {
			return connection, nil
		}
	}
	return nil, err
}

func (n *names) find(ctx context.Context, name string) ([]string, error) {
	n.mu.Lock()
	host := n.refresh(name)
	lookup, isKnown, wait := host.lookup, len(host.addresses) > 0, time.Until(host.askedAt.Add(maxRefreshWait))
	// If the name server is slow, the first call waits only once for all names.
	for _, other := range n.given {
		if n.hosts[other] == nil && net.ParseIP(other) == nil {
			n.refresh(other)
		}
	}
	n.mu.Unlock()
	var enough <-chan time.Time
	if isKnown {
		enough = after(wait)
	}
	select {
	case <-lookup:
	case <-enough:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if len(host.addresses) == 0 {
		return nil, host.err
	}
	return slices.Clone(host.addresses), nil
}

// refresh begins a lookup if one is due. Its caller has the mutex.
func (n *names) refresh(name string) *knownHost {
	host := n.hosts[name]
	if host == nil {
		host = &knownHost{}
		n.hosts[name] = host
	}
	if host.isAsking || len(host.addresses) > 0 && time.Since(host.askedAt) < maxAddressAge {
		return host
	}
	done := make(chan struct{})
	host.askedAt, host.lookup, host.isAsking = time.Now(), done, true
	n.start(func() {
		defer close(done)
		found, err := n.lookUp(n.life, name)
		n.mu.Lock()
		defer n.mu.Unlock()
		host.isAsking, host.err = false, err
		if err == nil {
			kept := slices.DeleteFunc(host.addresses, func(it string) bool { return !slices.Contains(found, it) })
			host.addresses = append(kept, slices.DeleteFunc(found, func(it string) bool { return slices.Contains(kept, it) })...)
		}
	})
	return host
}

// prepare begins the first lookup of a name that will be needed.
func (n *names) prepare(name string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if host := n.hosts[name]; n.lookUp != nil && net.ParseIP(name) == nil && (host == nil || len(host.addresses) == 0) {
		n.refresh(name)
	}
}

// count returns the number of known addresses of a name, and at least 1.
func (n *names) count(name string) int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return max(1, len(cmp.Or(n.hosts[name], &knownHost{}).addresses))
}

// problemOf says so if connections to a host still wait for its first address.
func (n *names) problemOf(name string) string {
	n.mu.Lock()
	defer n.mu.Unlock()
	if host := n.hosts[name]; host != nil && host.isAsking && len(host.addresses) == 0 {
		return fmt.Sprintf("no name server has answered for %s yet", name)
	}
	return ""
}
