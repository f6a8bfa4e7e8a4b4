package holdfast

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// within runs work for some time under a lock, with a deadline for the whole call.
func (b *bed) within(deadline time.Duration, name string, work time.Duration, opts ...Option) error {
	ctx, cancel := context.WithTimeout(b.Context(), deadline)
	defer cancel()
	return b.locks.WithLock(ctx, name, func(ctx context.Context, _ *Held) error {
		sleep(ctx, work)
		return ctx.Err()
	}, opts...)
}

func at(node string) func(sent) bool { return func(s sent) bool { return s.node == node } }

func TestShortCallsOfANewClientLeaveASilentNode(t *testing.T) {
	for _, deadline := range []time.Duration{50 * time.Millisecond, 400 * time.Millisecond, 2 * time.Second} {
		inBed(t, func(b *bed) {
			b.injectIf(at("a"), hang)
			for start := time.Now(); b.within(deadline, "a", 0) != nil; {
				equal(b, time.Since(start) <= 2*time.Second, true)
			}
		})
	}
}

func TestTheFirstCallOfAProgramPassesASilentNode(t *testing.T) {
	inBed(t, func(b *bed) {
		b.injectIf(at("a"), hang)
		expect(b, b.within(2*time.Second, "a", 0), nil, "")
	})
}

func TestShortReadsLeaveASilentNodeWithOneSearch(t *testing.T) {
	inBed(t, func(b *bed) {
		b.lock("a", TTL(time.Hour))
		b.injectIf(at("a"), hang)
		read := func() error {
			ctx, cancel := context.WithTimeout(b.Context(), 250*time.Millisecond)
			defer cancel()
			return failure(b.locks.Leader(ctx, "a"))
		}
		var calls sync.WaitGroup
		for range 20 {
			calls.Go(func() { expect(b, read(), context.DeadlineExceeded, "no node answers (http://a: ") })
		}
		calls.Wait()
		time.Sleep(usualDelay)
		expect(b, read(), nil, "")
		equal(b, b.visited("node")[3:], "ab")
	})
}

func TestTheErrorOfADeadlineComesAtTheDeadlineAndNamesTheHolder(t *testing.T) {
	inBed(t, func(b *bed) {
		b.lock("a", Label("worker-7"))
		start := time.Now()
		err := b.within(time.Second, "a", 0)
		expect(b, err, context.DeadlineExceeded, "a is locked by worker-7")
		equal(b, *details(b, err), Error{Err: context.DeadlineExceeded, Reason: "CANCELLED", Holder: "worker-7",
			Message: "the call was cancelled: context deadline exceeded; a is locked by worker-7"})
		equal(b, time.Since(start), time.Second)
		equal(b, strings.Contains(b.requests("acquire")[1].body, `"waitMs":900`), true)
		equal(b, len(b.requests("give-up")), 0)

		expect(b, b.within(time.Second, "a", 0, MaxWait(950*time.Millisecond)), ErrNotAcquired, "worker-7")
		expect(b, b.within(time.Second, "a", 0, NoWait()), ErrNotAcquired, "worker-7")
	})
}

func TestTheErrorOfADeadlineNamesTheNodesAndTheLogHasOneLineInHalfAMinute(t *testing.T) {
	inBed(t, func(b *bed) {
		b.inject(func(sent, func() (*http.Response, error)) (*http.Response, error) { return nil, errors.New("refused") })
		for range 40 {
			err := b.within(time.Second, "a", 0)
			expect(b, err, context.DeadlineExceeded, "no node answers")
			equal(b, details(b, err).NodeFailures, "http://a: refused; http://b: refused; http://c: refused")
		}
		b.wantLog("no node answers", 2)
	})
}

func TestInOverloadTheLockStaysInUse(t *testing.T) {
	const oneWay, work = 20 * time.Millisecond, 10 * time.Millisecond
	inBed(t, func(b *bed) {
		b.inject(func(_ sent, pass func() (*http.Response, error)) (*http.Response, error) {
			time.Sleep(oneWay)
			defer time.Sleep(oneWay)
			return pass()
		})
		var served atomic.Int32
		var calls sync.WaitGroup
		for range 1000 {
			calls.Go(func() {
				if b.within(500*time.Millisecond, "a", work) == nil {
					served.Add(1)
				}
			})
			time.Sleep(10 * time.Millisecond)
		}
		calls.Wait()
		if most := int32(10 * time.Second / (2*oneWay + work)); served.Load() < most*9/10 {
			b.Fatalf("%d calls were served of %d that fit", served.Load(), most)
		}
	})
}

func TestWaitersAboveTheLimitPollAndDelayNoOtherLock(t *testing.T) {
	const limit, count = 16, 100
	inBed(t, func(b *bed) {
		b.locks.nodes.limit.maxOpenWaits = limit
		var held []*Held
		var waiters []func() error
		for i := range count {
			held = append(held, b.lock(fmt.Sprint(i)))
			waiters = append(waiters, inBackground(func() error { return failure(b.locks.Lock(b.Context(), fmt.Sprint(i))) }))
		}
		time.Sleep(10 * time.Second)
		equal(b, b.locks.nodes.limit.openWaits.Load(), limit*3/4)

		busy := b.lock("busy")
		time.AfterFunc(600*time.Millisecond, func() { busy.Release() })
		start := time.Now()
		b.lock("busy")
		equal(b, time.Since(start), 600*time.Millisecond)

		for i := range count {
			held[i].Release()
		}
		for _, waiter := range waiters {
			expect(b, waiter(), nil, "")
		}
		equal(b, time.Since(start) <= 600*time.Millisecond+minPollPause, true)
	})
}

func TestACrowdOfWaitersStaysBelowTheSuggestedLimitOfConnections(t *testing.T) {
	inBed(t, func(b *bed) {
		for i := range 600 {
			name := fmt.Sprint(i % 40)
			if i < 40 {
				b.lock(name, TTL(time.Hour))
			}
			go b.locks.Lock(b.Context(), name)
		}
		time.Sleep(time.Second)
		var open atomic.Int32
		b.inject(func(_ sent, pass func() (*http.Response, error)) (*http.Response, error) {
			open.Add(1)
			defer open.Add(-1)
			return pass()
		})
		time.Sleep(3 * time.Second)
		equal(b, open.Load() > 100 && open.Load() < 400, true)
	})
}

func TestAReleaseInAnOutageKeepsTheCallerForOneSecondAndThenContinues(t *testing.T) {
	inBed(t, func(b *bed) {
		ctx, cancel := context.WithTimeout(b.Context(), 2*time.Second)
		defer cancel()
		start := time.Now()
		expect(b, b.locks.WithLock(ctx, "a", func(context.Context, *Held) error {
			b.inject(hang)
			return nil
		}, TTL(time.Hour)), nil, "")
		equal(b, time.Since(start), 3*time.Second)
		b.inject(nil)
		b.locks.Close()
		b.wantCount("a", 0, 0)
	})
}

func TestTheContextOfTheLockOutlastsThatOfTheCaller(t *testing.T) {
	inBed(t, func(b *bed) {
		ctx, cancel := context.WithCancel(b.Context())
		b.locks.WithLock(ctx, "a", func(_ context.Context, held *Held) error {
			cancel()
			b.wantLoss(held.LockContext(), time.Minute, "MaxHold")
			return nil
		}, MaxHold(time.Minute))
	})
}

func TestALeaseIsGivenBackAfterItsContextAndAgainAfterAFailure(t *testing.T) {
	inBed(t, func(b *bed) {
		ctx, cancel := context.WithCancel(b.Context())
		lease, _ := b.locks.TakeLease(ctx, "a", time.Hour)
		cancel()
		b.inject(hang)
		expect(b, lease.Release(ctx), context.Canceled, "the release of a")
		expect(b, lease.Release(b.Context()), ErrUnavailable, "")
		b.inject(nil)
		expect(b, lease.Release(ctx), nil, "")
		equal(b, b.lock("a", NoWait()).Token() > lease.Token(), true)
		expect(b, lease.Release(ctx), nil, "")
		b.wantCount("a", 1, 0)
	})
}
