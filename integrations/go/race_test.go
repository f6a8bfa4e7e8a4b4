package holdfast

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

const (
	ownID, restoredID = "1111111111111111" + ownIdentity, "2222222222222222" + ownIdentity
	ownIdentity       = "0123456789abcdef"
	foreignID         = "3333333333333333fedcba9876543210"
)

// node answers each request as a node of a cluster that serves, and whose leader is c.
func node(id string, epoch int) fault {
	return func(s sent, pass func() (*http.Response, error)) (*http.Response, error) {
		if s.operation == "node" {
			return reply(200, fmt.Sprintf(`{"nodeId": %q, "leaderId": "c", "serving": true, "clusterId": %q, "epoch": "%d"}`,
				s.node, id, epoch))(s, pass)
		} else if wanted := s.Header.Get("Holdfast-Cluster-Id"); wanted != id {
			return reply(400, `{"reason": "OTHER_CLUSTER", "detail": "another cluster"}`)(s, pass)
		}
		return reply(200, fmt.Sprintf(`{"header": {"nodeId": "c", "clusterId": %q}, "granted": {"token": "%d"}}`, id, epoch+1))(s, pass)
	}
}

func (b *bed) route(faults map[string]fault) {
	b.inject(func(s sent, pass func() (*http.Response, error)) (*http.Response, error) {
		return faults[s.node](s, pass)
	})
}

func (b *bed) visited(operation string) (nodes string) {
	synctest.Wait()
	for _, s := range b.requests(operation) {
		nodes += s.node
	}
	return nodes
}

func TestARenewalPassesEachSilentAddressAfterOneDelayAndCallsFollowIt(t *testing.T) {
	inBed(t, func(b *bed) {
		held := b.lock("a")
		b.injectIf(func(s sent) bool { return s.node != "c" }, hang)
		time.Sleep(defaultTTL/3 + 2*usualDelay)
		equal(b, b.visited("renew"), "abc")
		equal(b, held.Remaining(), usableOfDefaultTTL)
		b.locks.Leader(b.Context(), "a")
		equal(b, b.visited("lock"), "c")
	})
}

func TestARenewalIsRepeatedAtASilentLoadBalancer(t *testing.T) {
	inBed(t, func(b *bed) {
		held, isFirst := b.lock("a"), first("renew")
		b.injectIf(func(s sent) bool { return isFirst(s) || s.node != "a" }, hang)
		time.Sleep(defaultTTL/3 + repeatSteps*usualDelay)
		equal(b, b.visited("renew"), "abca")
		equal(b, held.Remaining(), usableOfDefaultTTL)
	})
}

func TestWithoutALeaderARaceSendsOneRequestInEachStep(t *testing.T) {
	inBed(t, func(b *bed) {
		b.lock("a")
		b.inject(reply(503, `{"reason": "NO_LEADER"}`))
		time.Sleep(defaultTTL/3 + raceSteps*usualDelay - time.Millisecond)
		equal(b, len(b.visited("renew")), 3+raceSteps-1)
	})
}

func TestAHealthyClientAsksOneAddress(t *testing.T) {
	inBed(t, func(b *bed) {
		b.route(map[string]fault{"a": node(ownID, 0), "b": node(ownID, 0), "c": node(ownID, 0)})
		b.lock("a")
		time.Sleep(time.Minute)
		equal(b, b.visited("acquire")+b.visited("renew"), strings.Repeat("c", 1+18))
		equal(b, len(b.visited("node")) <= 3+6, true)
	})
}

func TestCallsMoveToTheLeaderOnlyWhenItsAnnouncedAddressHasAnswered(t *testing.T) {
	inBed(t, func(b *bed) {
		own := node(ownID, 0)
		members := `[{"nodeId": "a", "endpoint": "a:1", "httpPort": 80}, {"nodeId": "c", "endpoint": "d:1", "httpPort": 80}]`
		member := func(id string) fault {
			return func(s sent, pass func() (*http.Response, error)) (*http.Response, error) {
				if s.operation != "node" {
					return own(s, pass)
				}
				return reply(200, `{"nodeId": "`+id+`", "leaderId": "c", "serving": true, "clusterId": "`+ownID+`", "members": `+members+"}")(s, pass)
			}
		}
		follower, asLeader := member("a"), member("c")
		for _, leader := range []fault{hang, hang, asLeader, asLeader} {
			b.route(map[string]fault{"a": follower, "b": hang, "c": hang, "a:80": hang, "d:80": leader})
			b.locks.Leader(b.Context(), "a")
			time.Sleep(refreshInterval)
		}
		equal(b, b.visited("lock"), "aaad:80")
	})
}

func TestAClientChangesOnlyToAHigherEpochOfItsClusterAndLosesItsLocks(t *testing.T) {
	inBed(t, func(b *bed) {
		b.route(map[string]fault{"a": node(ownID, 5), "b": hang, "c": hang})
		held := b.lock("a", TTL(time.Hour))

		b.route(map[string]fault{"a": node(foreignID, 9), "b": node(restoredID, 4), "c": hang})
		err := failure(b.locks.Leader(b.Context(), "a"))
		expect(b, err, ErrUnavailable, "identity fedcba9876543210, not to "+ownIdentity)
		expect(b, err, ErrUnavailable, "another epoch")
		expect(b, held.Err(), nil, "")

		b.route(map[string]fault{"a": hang, "b": node(restoredID, 6), "c": hang})
		equal(b, b.lock("b").Token(), 7)
		expect(b, held.Err(), ErrLost, "restored from a backup")
	})
}

func TestANewClientTakesNoLockFromTheLowerEpoch(t *testing.T) {
	inBed(t, func(b *bed) {
		b.route(map[string]fault{"a": node(ownID, 0), "b": node(restoredID, 6), "c": node(ownID, 0)})
		equal(b, b.lock("a").Token(), 7)
	})
}

func TestANewClientWithAnIdentityRefusesAllOtherClusters(t *testing.T) {
	inBed(t, func(b *bed) {
		b.locks.nodes.config.ClusterIdentity = ownIdentity
		b.locks.nodes.known.Store(&knownCluster{identity: ownIdentity})
		b.inject(node(foreignID, 9))
		expect(b, failure(b.locks.Lock(b.Context(), "a")), ErrInvalid, "not to "+ownIdentity)
		b.route(map[string]fault{"a": node(foreignID, 9), "b": node(ownID, 0), "c": hang})
		equal(b, b.lock("a").Token(), 1)
	})
	expect(t, failure(New(Config{ClusterIdentity: "prod"})), ErrInvalid, "16 digits")
}
