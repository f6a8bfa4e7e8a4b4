package holdfast

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"testing"
	"testing/synctest"
	"time"
)

func TestWorkKeepsItsLockAfterTheCallersContextAndThenReleasesIt(t *testing.T) {
	inBed(t, func(b *bed) {
		ctx, cancel := context.WithCancel(b.Context())
		expect(b, b.locks.WithLock(ctx, "a", func(ctx context.Context, held *Held) error {
			cancel()
			expect(b, ctx.Err(), context.Canceled, "")
			time.Sleep(time.Minute)
			b.wantCount("a", 1, 0)
			return held.Err()
		}), nil, "")
		b.wantCount("a", 0, 0)
	})
}

func TestTheContextOfLockLimitsOnlyTheWaitButKeepsItsValues(t *testing.T) {
	type key struct{}
	inBed(t, func(b *bed) {
		ctx, cancel := context.WithCancel(context.WithValue(b.Context(), key{}, "value"))
		held, _ := b.locks.Lock(ctx, "a")
		cancel()
		expect(b, held.Context().Err(), nil, "")
		equal(b, held.Context().Value(key{}), "value")
	})
}

func TestAPanicReleasesTheLock(t *testing.T) {
	inBed(t, func(b *bed) {
		defer func() {
			equal(b, recover(), "in the work")
			b.wantCount("a", 0, 0)
		}()
		b.locks.WithLock(b.Context(), "a", func(context.Context, *Held) error { panic("in the work") })
	})
}

func TestWithLockReportsALossBesideTheResultOfTheWork(t *testing.T) {
	inBed(t, func(b *bed) {
		for _, result := range []error{nil, io.EOF} {
			err := b.locks.WithLock(b.Context(), "a", func(ctx context.Context, _ *Held) error {
				<-ctx.Done()
				return result
			}, MaxHold(time.Second))
			expect(b, err, ErrLost, "MaxHold")
			equal(b, errors.Is(err, io.EOF), result != nil)
		}
	})
}

func TestACancelledWaitLeavesTheQueueAtOnce(t *testing.T) {
	inBed(t, func(b *bed) {
		b.lock("a")
		ctx, cancel := context.WithCancelCause(b.Context())
		time.AfterFunc(time.Second, func() { cancel(io.EOF) })
		start := time.Now()
		_, err := b.locks.Lock(ctx, "a")
		expect(b, err, context.Canceled, "")
		expect(b, err, io.EOF, "")
		equal(b, details(b, err).MayHaveHappened, false)
		equal(b, time.Since(start), time.Second)
		b.wantCount("a", 1, 0)
	})
}

func TestAGrantThatCrossesACancellationIsReleased(t *testing.T) {
	inBed(t, func(b *bed) {
		ctx, cancel := context.WithCancel(b.Context())
		b.injectIf(is("acquire"), func(s sent, pass func() (*http.Response, error)) (*http.Response, error) {
			defer cancel()
			return dropReply(s, pass)
		})
		expect(b, failure(b.locks.Lock(ctx, "a")), context.Canceled, "")
		b.wantCount("a", 0, 0)
	})
}

func TestACancelledCallDoesNotWaitForASilentCluster(t *testing.T) {
	inBed(t, func(b *bed) {
		b.lock("a")
		b.inject(hang)
		ctx, cancel := context.WithTimeout(b.Context(), time.Second)
		defer cancel()
		start := time.Now()
		_, err := b.locks.Lock(ctx, "b")
		expect(b, err, context.DeadlineExceeded, "")
		equal(b, details(b, err).MayHaveHappened, true)
		equal(b, time.Since(start), 2*time.Second)
	})
}

func TestMaxWaitEndsInTimeAndNamesTheHolder(t *testing.T) {
	inBed(t, func(b *bed) {
		b.lock("a", Label("worker-7"))
		start := time.Now()
		expect(b, failure(b.locks.Lock(b.Context(), "a", MaxWait(time.Second))), ErrNotAcquired, "locked by worker-7")
		equal(b, time.Since(start), time.Second)
	})
}

func TestAWaiterContinuesThroughALongOutage(t *testing.T) {
	inBed(t, func(b *bed) {
		held := b.lock("a", TTL(time.Hour))
		waiter := inBackground(func() error { return failure(b.locks.Lock(b.Context(), "a")) })
		time.Sleep(5 * time.Second)
		b.inject(hang)
		time.Sleep(time.Minute)
		b.wantCount("a", 1, 0)
		b.inject(nil)
		time.Sleep(10 * time.Second)
		b.wantCount("a", 1, 1)
		held.Release()
		expect(b, waiter(), nil, "")
	})
}

func TestARequestWhoseReplyWasLostHasOneEffect(t *testing.T) {
	inBed(t, func(b *bed) {
		b.injectIf(first("acquire"), dropReply)
		held := b.lock("a", NoWait())
		b.injectIf(first("release"), dropReply)
		expect(b, held.Release(), nil, "")
		b.wantCount("a", 0, 0)
		equal(b, len(b.requests("acquire"))+len(b.requests("release")), 4)
	})
}

func TestASlowGrantIsRenewedBeforeTheWorkBegins(t *testing.T) {
	inBed(t, func(b *bed) {
		b.injectIf(first("acquire"), delayReply(9*time.Second))
		equal(b, b.lock("a").Remaining(), usableOfDefaultTTL)
	})
}

func TestASetThatHasLostALockBeforeItsGrantIsNotHeld(t *testing.T) {
	inBed(t, func(b *bed) {
		b.injectIf(is("acquire"), reply(200, `{"header": {}, "granted": {"token": "7", "holds": [{"name": "a"}]}}`))
		expect(b, failure(b.locks.LockAll(b.Context(), []string{"a", "b"}, NoWait())), ErrNotAcquired, "a, b")
		equal(b, len(b.requests("release")), 1)
	})
}

func TestALeaseOutlivesItsClientAndThenExpires(t *testing.T) {
	inBed(t, func(b *bed) {
		expect(b, failure(b.locks.TryLease(b.Context(), "a", time.Hour)), nil, "")
		expect(b, failure(b.locks.TryLease(b.Context(), "a", time.Hour)), ErrNotAcquired, "")
		b.locks.Close()
		time.Sleep(time.Hour - time.Second)
		b.wantCount("a", 1, 0)
		time.Sleep(time.Second)
		b.wantCount("a", 0, 0)
	})
}

func TestACrowdWaitsInTheProcessAndDelaysNoRenewalOrRelease(t *testing.T) {
	inBed(t, func(b *bed) {
		kept, released := b.lock("kept"), b.lock("released")
		b.injectIf(is("acquire"), delayReply(time.Second))
		var calls []func() error
		for i := range 20 * maxCalls {
			calls = append(calls, inBackground(func() error {
				return failure(b.locks.TryLease(b.Context(), fmt.Sprint(i), time.Hour))
			}))
		}
		synctest.Wait()
		equal(b, len(b.requests("acquire")), 2+maxCalls)
		start := time.Now()
		released.Release()
		equal(b, time.Since(start), 0)
		for _, call := range calls {
			expect(b, call(), nil, "")
		}
		expect(b, kept.Err(), nil, "")
	})
}

func TestACrowdFailsTogetherIfNoNodeAnswers(t *testing.T) {
	inBed(t, func(b *bed) {
		b.inject(hang)
		start := time.Now()
		var calls []func() error
		for i := range 20 * maxCalls {
			calls = append(calls, inBackground(func() error { return failure(b.locks.Lock(b.Context(), fmt.Sprint(i))) }))
		}
		for _, call := range calls {
			expect(b, call(), ErrUnavailable, "no node answers (http://a: timed out")
		}
		equal(b, time.Since(start) < 2*defaultTimeout, true)
	})
}

func TestOnlySomeWaitersOfOneLockAskTheCluster(t *testing.T) {
	inBed(t, func(b *bed) {
		held := b.lock("a")
		var calls []func() error
		for range 100 {
			calls = append(calls, inBackground(func() error {
				return b.locks.WithLock(b.Context(), "a", func(context.Context, *Held) error { return nil })
			}))
		}
		b.wantCount("a", 1, maxWaitsPerLock)
		expect(b, failure(b.locks.Lock(b.Context(), "a", MaxWait(time.Second))), ErrNotAcquired, "not granted in time")
		held.Release()
		for _, call := range calls {
			expect(b, call(), nil, "")
		}
		equal(b, len(b.locks.nodes.limit.locks), 0)
	})
}

func TestManyWaitersOfSeveralLocksGetThemWithoutAPause(t *testing.T) {
	inBed(t, func(b *bed) {
		var holders []*Held
		var calls []func() error
		for lock := range 8 {
			holders = append(holders, b.lock(fmt.Sprint(lock)))
			for range maxWaitsPerLock {
				calls = append(calls, inBackground(func() error {
					return b.locks.WithLock(b.Context(), fmt.Sprint(lock), func(context.Context, *Held) error { return nil })
				}))
				time.Sleep(10 * time.Millisecond)
			}
		}
		start := time.Now()
		for _, held := range holders {
			held.Release()
		}
		for _, call := range calls {
			expect(b, call(), nil, "")
		}
		equal(b, time.Since(start) < 100*time.Millisecond, true)
	})
}

func TestCloseEndsWaitsAndLocksButRunningWorkKeepsItsLock(t *testing.T) {
	inBed(t, func(b *bed) {
		held, finish := b.lock("a"), make(chan struct{})
		work := inBackground(func() error {
			return b.locks.WithLock(b.Context(), "work", func(ctx context.Context, _ *Held) error {
				<-ctx.Done()
				<-finish
				return nil
			})
		})
		b.wantCount("work", 1, 0)
		waiter := inBackground(func() error { return failure(b.locks.Lock(b.Context(), "work")) })
		b.wantCount("work", 1, 1)

		b.locks.Close()

		b.wantCount("a", 0, 0)
		b.wantCount("work", 1, 0)
		expect(b, context.Cause(held.Context()), ErrLost, "closed")
		expect(b, waiter(), ErrClosed, "")
		expect(b, failure(b.locks.Lock(b.Context(), "b")), ErrClosed, "")
		close(finish)
		expect(b, work(), ErrClosed, "work was lost")
		b.wantCount("work", 0, 0)
	})
}

func TestWrongArgumentsNameTheirValueAndSendNothing(t *testing.T) {
	inBed(t, func(b *bed) {
		ctx := b.Context()
		lock := func(opts ...Option) error { return failure(b.locks.Lock(ctx, "a", opts...)) }
		for message, err := range map[string]error{
			"TTL is 10ns; it must be a duration from 100ms to 9600h": lock(TTL(10)),
			"MaxWait is 0s; it must be positive, so use NoWait":      lock(MaxWait(0)),
			"MaxHold is -1s":                            lock(MaxHold(-time.Second)),
			"ProgressWithin is 0s":                      lock(ProgressWithin(0)),
			"permits 3 and capacity 2":                  lock(Semaphore(3, 2)),
			"a semaphore cannot be shared":              lock(Semaphore(1, 2), Shared()),
			`name is "\xff"; it must be valid UTF-8`:    failure(b.locks.Lock(ctx, "\xff")),
			"names is empty":                            failure(b.locks.LockAll(ctx, nil)),
			"TTL is 0s":                                 failure(b.locks.TryLease(ctx, "a", 0)),
			"TryLease does not take the option MaxWait": failure(b.locks.TryLease(ctx, "a", time.Hour, MaxWait(1))),
			"Lead does not take the option Shared":      b.locks.Lead(ctx, "a", "", nil, Shared()),
		} {
			expect(b, err, ErrInvalid, message)
		}
		equal(b, len(b.sent), 0)
	})
}
