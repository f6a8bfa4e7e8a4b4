// Package holdfasttest has a cluster in memory, for the unit tests of programs that take locks.
//
// Its clients are real ones, but use no network and ignore the environment. They also work in testing/synctest, where
// leases and waits take no real time.
//
// For a test with a real node, call [StartNode].
package holdfasttest

import (
	"slices"
	"sync"
	"time"

	"holdfast"
	"holdfast/internal/hook"
	"holdfast/internal/memory"
)

// Cluster has locks, queues and leases like a real cluster, but no permissions. It is safe for concurrent use.
type Cluster struct {
	table  *memory.Table
	mu     sync.Mutex
	checks []func()
	links  map[*holdfast.Client]*link
}

// NewCluster returns a cluster without locks. It needs no cleanup.
func NewCluster() *Cluster {
	return &Cluster{table: memory.NewTable(), links: map[*holdfast.Client]*link{}}
}

// NewClient returns a new client of this cluster, which the test must close.
func (c *Cluster) NewClient() *holdfast.Client {
	network := newLink(c.table)
	client, checkAll := hook.NewClient(network)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.checks = append(c.checks, checkAll)
	c.links[client.(*holdfast.Client)] = network
	return client.(*holdfast.Client)
}

// CutOff simulates an outage for one client: its open and further requests fail until [Cluster.Reconnect].
// Leases continue to expire, so the client loses its locks within their TTL. A call fails with holdfast.ErrUnavailable
// after 10 s, unless its context ends earlier. In testing/synctest, that takes no real time.
func (c *Cluster) CutOff(client *holdfast.Client) { c.linkOf(client).cut() }

// Reconnect ends the outage of [Cluster.CutOff].
func (c *Cluster) Reconnect(client *holdfast.Client) { c.linkOf(client).repair() }

func (c *Cluster) linkOf(client *holdfast.Client) *link {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.links[client] == nil {
		panic("holdfasttest: the client is not from NewClient of this cluster")
	}
	return c.links[client]
}

// Expire ends all holds of a lock, and reports whether there were any. When it returns, their contexts are cancelled
// with holdfast.ErrLost.
func (c *Cluster) Expire(name string) bool { return c.table.End(name, c.tellHolders) }

// Revoke revokes all holds of a lock as an operator does, and reports whether there were any. When it returns, their
// channels Held.Revoking are closed. They are lost after the grace period; without one, Revoke is the same as Expire.
func (c *Cluster) Revoke(name string, grace time.Duration, reason string) bool {
	if grace <= 0 {
		return c.Expire(name)
	}
	defer c.tellHolders()
	return c.table.Revoke(name, grace, reason)
}

// Count returns how many calls hold a lock, and how many wait in its queue. A client puts at most 16 calls into the
// queue of one name; further ones wait in the process, and do not count.
func (c *Cluster) Count(name string) (holders, waiters int) { return c.table.Count(name) }

func (c *Cluster) tellHolders() {
	c.mu.Lock()
	checks := slices.Clone(c.checks)
	c.mu.Unlock()
	for _, checkAll := range checks {
		checkAll()
	}
}
