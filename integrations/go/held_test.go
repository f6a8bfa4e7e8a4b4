package holdfast

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"runtime"
	"strings"
	"testing"
	"time"

	"holdfast/internal/hook"
)

const usableOfDefaultTTL = 9800 * time.Millisecond

func TestLocksShareTheirRenewals(t *testing.T) {
	inBed(t, func(b *bed) {
		var all []*Held
		for i := range 600 {
			all = append(all, b.lock(fmt.Sprint(i)))
		}
		time.Sleep(11 * time.Second)
		for _, held := range all {
			expect(b, held.Err(), nil, "")
		}
		equal(b, len(b.requests("renew")), 3*2)
	})
}

// slowExporter needs longer than a lease to end the span of a wait.
type slowExporter struct {
	hook.Observer
	hook.Wait
}

func (e slowExporter) BeginWait(context.Context, []string) hook.Wait        { return e }
func (slowExporter) BeginHold(context.Context, []string, int64) func(error) { return func(error) {} }
func (slowExporter) Traceparent() string                                    { return "" }
func (slowExporter) Granted(int64)                                          { time.Sleep(15 * time.Second) }

func TestASlowExporterDoesNotDelayTheFirstRenewal(t *testing.T) {
	var observer hook.Observer = slowExporter{}
	hook.Observing.Store(&observer)
	defer hook.Observing.Store(nil)
	inBed(t, func(b *bed) {
		expect(b, b.lock("a").Err(), nil, "")
		b.wantCount("a", 1, 0)
	})
}

func TestTheDeadlineCountsFromTheRequestAndPrecedesTheNextGrant(t *testing.T) {
	inBed(t, func(b *bed) {
		b.injectIf(is("acquire"), delayReply(time.Second))
		held := b.lock("a")
		b.injectIf(is("renew"), hang)
		b.wantLoss(held.Context(), usableOfDefaultTTL-time.Second, "a was lost: its lease was not renewed in time")
		b.wantCount("a", 1, 0)
		b.wantLog("cannot renew", 1)
		expect(b, held.Release(), ErrLost, "not renewed")
	})
}

func TestARenewalAfterTheDeadlineDoesNotBringTheLockBack(t *testing.T) {
	inBed(t, func(b *bed) {
		held := b.lock("a")
		held.timer.Stop()
		b.injectIf(is("renew"), delayReply(7*time.Second))
		time.Sleep(11 * time.Second)
		expect(b, held.Err(), ErrLost, "not renewed")
	})
}

func TestTheContextEndsBeforeTheTimerHasRun(t *testing.T) {
	for name, hasEnded := range map[string]func(context.Context) bool{
		"Err":   func(ctx context.Context) bool { return ctx.Err() != nil },
		"Cause": func(ctx context.Context) bool { return errors.Is(context.Cause(ctx), ErrLost) },
		"Done": func(ctx context.Context) bool {
			select {
			case <-ctx.Done():
				return true
			default:
				return false
			}
		},
	} {
		inBed(t, func(b *bed) {
			held := b.lock("a")
			held.renewed.monotonic = held.renewed.monotonic.Add(-15 * time.Second)
			if !hasEnded(held.Context()) {
				b.Errorf("%s does not see the freeze", name)
			}
		})
	}
}

func TestASuspensionOfTheMachineCountsButAStepOfTheWallClockDoesNot(t *testing.T) {
	moment := now()
	moment.wall = moment.wall.Add(-time.Hour)
	equal(t, moment.elapsed() < time.Hour, runtime.GOOS == "linux")
	if moment.uptime != 0 {
		moment.uptime -= time.Hour
	}
	equal(t, moment.elapsed() >= time.Hour, true)
}

func TestARenewalLeavesAFrozenNode(t *testing.T) {
	inBed(t, func(b *bed) {
		held := b.lock("a")
		b.injectIf(func(s sent) bool { return s.node != "c" }, hang)
		time.Sleep(time.Minute)
		expect(b, held.Err(), nil, "")
	})
}

func TestALongLeaseDoesNotDelayTheRenewalOfAShortOne(t *testing.T) {
	inBed(t, func(b *bed) {
		b.lock("long", TTL(time.Minute))
		short := b.lock("short", TTL(time.Second))
		b.injectIf(func(s sent) bool { return strings.Contains(s.body, `"long"`) }, hang)
		time.Sleep(30 * time.Second)
		expect(b, short.Err(), nil, "")
	})
}

func TestARefusedRenewalCostsNoOtherLock(t *testing.T) {
	inBed(t, func(b *bed) {
		refused, kept := b.lock("refused"), b.lock("kept")
		b.injectIf(func(s sent) bool { return strings.Contains(s.body, `"refused"`) },
			reply(403, `{"reason": "ACCESS_DENIED"}`))
		time.Sleep(time.Minute)
		expect(b, refused.Err(), ErrLost, "")
		expect(b, kept.Err(), nil, "")
		b.wantLog("renewal was refused", 1)
	})
}

func TestAShortRefusalOfTheCredentialsCostsNoLock(t *testing.T) {
	inBed(t, func(b *bed) {
		var all []*Held
		for i := range maxRenewals {
			all = append(all, b.lock(fmt.Sprint(i)))
		}
		b.inject(reply(401, `{"reason": "ACCESS_DENIED"}`))
		time.Sleep(defaultTTL / 2)
		b.inject(delayReply(50 * time.Millisecond))
		time.Sleep(defaultTTL)
		for _, held := range all {
			expect(b, held.Err(), nil, "")
		}
	})
}

func TestTheSuccessOfAnotherServiceIsNoRenewal(t *testing.T) {
	inBed(t, func(b *bed) {
		held := b.lock("a")
		b.inject(reply(200, `{"nodeId": "x"}`))
		b.wantLoss(held.Context(), usableOfDefaultTTL, "not renewed")
	})
}

func TestABlockedLogDelaysNoRenewal(t *testing.T) {
	inBed(t, func(b *bed) {
		unblock := make(chan struct{})
		defer close(unblock)
		b.locks.nodes.config.Logger = blockedLogger(unblock)
		held := b.lock("a")
		b.injectIf(first("renew"), hang)
		time.Sleep(time.Minute)
		expect(b, held.Err(), nil, "")
	})
}

func TestARevocationIsAnnouncedAndShortensTheDeadline(t *testing.T) {
	inBed(t, func(b *bed) {
		held, before := b.lock("a", TTL(9*time.Second)), now()
		b.table.Revoke("a", 5*time.Second, "repair")
		<-held.Revoking()
		reason, _ := held.Revocation()
		equal(b, reason, "repair")
		held.extend(before, nil) // a renewal that was overtaken
		b.wantLoss(held.Context(), 1880*time.Millisecond, "it was revoked (repair)")
	})
}

func TestALockThatTheClusterHasEndedIsLostAtTheRenewalOrTheRelease(t *testing.T) {
	inBed(t, func(b *bed) {
		renewed, released := b.lock("a", TTL(9*time.Second)), b.lock("b")
		b.table.End("a", func() {})
		b.table.End("b", func() {})
		expect(b, released.Release(), ErrLost, "the cluster has ended it")
		b.wantLoss(renewed.Context(), 3*time.Second, "the cluster has ended it")
	})
}

func TestMaxHoldEndsTheContextAndTheReleaseFreesTheLock(t *testing.T) {
	inBed(t, func(b *bed) {
		held := b.lock("a", MaxHold(time.Minute))
		b.wantLoss(held.Context(), time.Minute, "longer than MaxHold (1m0s)")
		b.wantCount("a", 1, 0)
		expect(b, held.Release(), ErrLost, "MaxHold")
		b.wantCount("a", 0, 0)
	})
}

func TestWorkWithoutProgressLosesItsLock(t *testing.T) {
	inBed(t, func(b *bed) {
		held := b.lock("a", ProgressWithin(2*time.Second))
		for range 60 {
			time.Sleep(time.Second)
			held.ReportProgress()
		}
		expect(b, held.Err(), nil, "")
		time.Sleep(12 * time.Second)
		expect(b, held.Err(), ErrLost, "no progress within 2s")
	})
}

func TestTheContextEndsBeforeTheReleaseIsSent(t *testing.T) {
	inBed(t, func(b *bed) {
		held := b.lock("a")
		var cause error
		b.inject(func(_ sent, pass func() (*http.Response, error)) (*http.Response, error) {
			cause = context.Cause(held.Context())
			return pass()
		})
		expect(b, errors.Join(held.Release(), held.Release()), nil, "")
		expect(b, cause, ErrReleased, "a was released")
		equal(b, len(b.requests("release")), 1)
	})
}

func TestAnUnansweredReleaseIsRepeatedForALimitedTime(t *testing.T) {
	for outage, holders := range map[time.Duration]int{lateRequestTime / 2: 0, 2 * lateRequestTime: 1} {
		inBed(t, func(b *bed) {
			held := b.lock("a", TTL(time.Hour))
			b.inject(hang)
			expect(b, held.Release(), nil, "")
			time.Sleep(outage)
			b.inject(nil)
			time.Sleep(5 * time.Second)
			b.wantCount("a", holders, 0)
		})
	}
}

func TestAnUnansweredReleaseOnlyWarns(t *testing.T) {
	inBed(t, func(b *bed) {
		held := b.lock("a")
		b.inject(hang)
		expect(b, held.Release(), nil, "")
		b.wantLog("until its lease expires", 1)
	})
}
