package holdfast

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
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
		equal(b, time.Since(start), minOpinion)
	})
}

func TestAConnectionIsNotUsedAfterAnInterimOrForeignAnswer(t *testing.T) {
	for answer, want := range map[string]int32{"usual": 1, "interim": 2, "foreign": 2} {
		var connections atomic.Int32
		server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if answer == "interim" {
				w.WriteHeader(http.StatusEarlyHints)
			}
			io.WriteString(w, map[bool]string{false: `{"header": {}}`, true: "{}"}[answer == "foreign"])
		}))
		server.Config.ConnState = func(_ net.Conn, state http.ConnState) {
			if state == http.StateNew {
				connections.Add(1)
			}
		}
		server.Start()
		transport := transportWith(nil)
		for range 2 {
			request, _ := newRequest(t.Context(), server.URL, nil)
			exchange(transport, request, time.Minute)
		}
		server.Close()
		equal(t, connections.Load(), want)
	}
}
