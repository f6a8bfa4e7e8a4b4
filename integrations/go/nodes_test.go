package holdfast

import (
	"net/http"
	"strings"
	"testing"
	"time"
)

func TestACallLeavesNodesThatFail(t *testing.T) {
	for _, f := range []fault{hang, reply(502, "<html>"), reply(404, "{}"), reply(200, "{}"),
		reply(503, `{"reason": "NO_LEADER"}`), reply(429, `{"reason": "OVERLOADED"}`)} {
		inBed(t, func(b *bed) {
			b.injectIf(func(s sent) bool { return s.node != "c" }, f)
			b.lock("a")
		})
	}
}

func TestAnErrorSaysWhetherTheRequestMayHaveHadAnEffect(t *testing.T) {
	for _, mayHaveHappened := range []string{"true", "false"} {
		inBed(t, func(b *bed) {
			b.lock("other")
			b.inject(reply(503, `{"reason": "X", "detail": "no leader", "mayHaveHappened": `+mayHaveHappened+"}"))
			_, err := b.locks.Lock(b.Context(), "a")
			expect(b, err, ErrUnavailable, "http://a: no leader; http://b: no leader; http://c: no leader")
			equal(b, details(b, err).MayHaveHappened, mayHaveHappened == "true")
			equal(b, details(b, failure(b.locks.Leader(b.Context(), "a"))).MayHaveHappened, false)
		})
	}
}

func TestARefusalIsNotRepeatedAndKeepsItsReason(t *testing.T) {
	inBed(t, func(b *bed) {
		b.injectIf(is("acquire"), reply(429, `{"reason": "LIMIT_REACHED", "detail": "queue full"}`))
		equal(b, *details(b, failure(b.locks.Lock(b.Context(), "a"))), Error{Reason: "LIMIT_REACHED", Message: "queue full"})
		equal(b, len(b.requests("acquire")), 1)
	})
}

func TestARequestThatIsTooLateIsSentAgainWithANewLeaseTime(t *testing.T) {
	inBed(t, func(b *bed) {
		isFirst := first("acquire")
		b.inject(func(s sent, pass func() (*http.Response, error)) (*http.Response, error) {
			switch {
			case isFirst(s):
				return reply(400, `{"reason": "TOO_LATE"}`)(s, pass)
			case s.operation == "node" && len(b.requests("acquire")) > 0:
				return reply(200, `{"nodeId": "a", "leaseTime": "1", "serving": false, "waiting": "0"}`)(s, pass)
			case s.operation == "members":
				return reply(200, `{"header": {"leaseTime": "77"}}`)(s, pass)
			}
			return pass()
		})
		b.lock("a")
		equal(b, strings.Contains(b.requests("acquire")[1].body, `"issuedAt":"77"`), true)
	})
}

func TestAddressesOfTwoClustersAreRefused(t *testing.T) {
	inBed(t, func(b *bed) {
		b.injectIf(func(s sent) bool { return s.node == "c" }, reply(200, `{"nodeId": "c", "clusterId": "other"}`))
		expect(b, failure(b.locks.Lock(b.Context(), "a")), ErrInvalid,
			"http://c to other: name the nodes of one cluster only")
		b.wantCount("a", 0, 0)
	})
}

func TestOneSilentAddressDelaysTheFirstLockOnlyBriefly(t *testing.T) {
	inBed(t, func(b *bed) {
		b.injectIf(func(s sent) bool { return s.node == "c" }, hang)
		start := time.Now()
		b.lock("a")
		equal(b, time.Since(start), lastOpinion)
	})
}

func TestLocksAreLostOnlyWhenMostAddressesLeadToAnotherClusterAndTheRestFail(t *testing.T) {
	inBed(t, func(b *bed) {
		held := b.lock("a", TTL(time.Hour))
		done := held.Context().Done()
		equal(b, b.requests("acquire")[0].Header.Get("Holdfast-Cluster-Id"), "memory")
		other := reply(200, `{"header": {"clusterId": "restored"}}`)

		b.injectIf(func(s sent) bool { return s.node != "c" }, other)
		leader, _ := b.locks.Leader(b.Context(), "a")
		equal(b, leader.Token, held.Token())

		b.inject(func(s sent, pass func() (*http.Response, error)) (*http.Response, error) {
			if s.node == "a" {
				return other(s, pass)
			}
			return hang(s, pass)
		})
		expect(b, failure(b.locks.Leader(b.Context(), "a")), ErrUnavailable, "belongs to the cluster restored")
		expect(b, held.Err(), nil, "")

		b.inject(func(s sent, pass func() (*http.Response, error)) (*http.Response, error) {
			if s.node == "c" {
				return hang(s, pass)
			}
			return other(s, pass)
		})
		expect(b, failure(b.locks.Leader(b.Context(), "a")), nil, "")
		start := time.Now()
		<-done
		equal(b, time.Since(start) <= watchInterval, true)
		expect(b, held.Err(), ErrLost, "its cluster was replaced")
	})
}

func TestCallsGoToTheLeaderUnlessItsAddressHasLatelyFailed(t *testing.T) {
	inBed(t, func(b *bed) {
		b.inject(func(s sent, pass func() (*http.Response, error)) (*http.Response, error) {
			switch {
			case s.operation == "node":
				return reply(200, `{"nodeId": "`+s.node+`", "clusterId": "one"}`)(s, pass)
			case len(b.requests("lock")) == 3:
				return hang(s, pass)
			}
			return reply(200, `{"header": {"nodeId": "c", "clusterId": "one"}}`)(s, pass)
		})
		for _, pause := range []time.Duration{0, 0, 0, 0, time.Minute, 0} {
			time.Sleep(pause)
			b.locks.Leader(b.Context(), "a")
		}
		visited := ""
		for _, s := range b.requests("lock") {
			visited += s.node
		}
		equal(b, visited, "accaaac")
	})
}
