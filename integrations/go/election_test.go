package holdfast

import (
	"context"
	"io"
	"iter"
	"testing"
	"time"
)

func TestLeadCampaignsAgainAfterALossARevocationAndAnOutage(t *testing.T) {
	inBed(t, func(b *bed) {
		terms := 0
		err := b.locks.Lead(b.Context(), "a", "host:80", func(ctx context.Context, held *Held) error {
			switch terms++; terms {
			case 1:
				b.table.End("a", func() {})
			case 2:
				b.table.Revoke("a", time.Hour, "move")
				<-held.Revoking()
				return nil
			case 3:
				b.inject(hang)
				time.AfterFunc(2*time.Minute, func() { b.inject(nil) })
			default:
				return io.EOF
			}
			return untilDone(ctx, held)
		})
		equal(b, err, io.EOF)
		equal(b, terms, 4)
		b.wantLog("campaigning again", 3)
		b.wantCount("a", 0, 0)
	})
}

func TestLeadEndsWithItsContextOrItsClient(t *testing.T) {
	inBed(t, func(b *bed) {
		ctx, cancel := context.WithCancel(b.Context())
		leader := inBackground(func() error { return b.locks.Lead(ctx, "a", "", untilDone) })
		b.wantCount("a", 1, 0)
		next := inBackground(func() error { return b.locks.Lead(b.Context(), "a", "", untilDone) })
		waiting := inBackground(func() error { return b.locks.Lead(ctx, "a", "", untilDone) })
		b.wantCount("a", 1, 2)

		cancel()
		equal(b, leader(), context.Canceled)
		expect(b, waiting(), context.Canceled, "")
		b.wantCount("a", 1, 0)

		b.locks.Close()
		expect(b, next(), ErrClosed, "")
		b.wantLog("campaigning again", 0)
	})
}

func TestObserveYieldsEachChangeOnceAndSurvivesAnOutage(t *testing.T) {
	inBed(t, func(b *bed) {
		next, stop := iter.Pull2(b.locks.Observe(b.Context(), "a"))
		defer stop()
		want := func(value string, after time.Duration) {
			b.Helper()
			start := time.Now()
			leader, err, _ := next()
			expect(b, err, nil, "")
			equal(b, leader.Value, value)
			equal(b, time.Since(start).Truncate(10*time.Second), after)
		}
		want("", 0)
		ctx, resign := context.WithCancel(b.Context())
		time.AfterFunc(time.Minute, func() { b.newClient().Lead(ctx, "a", "host:80", untilDone) })
		want("host:80", time.Minute)

		b.injectIf(is("lock"), hang)
		resign()
		time.AfterFunc(time.Minute, func() { b.inject(nil) })
		want("", time.Minute)

		time.AfterFunc(time.Second, func() { b.locks.Close() })
		_, err, _ := next()
		expect(b, err, ErrClosed, "")
		_, _, hasMore := next()
		equal(b, hasMore, false)
	})
}

func TestObservePollsWithoutThePermissionToWatch(t *testing.T) {
	inBed(t, func(b *bed) {
		b.injectIf(is("events"), reply(403, `{"reason": "ACCESS_DENIED"}`))
		ctx, cancel := context.WithTimeout(b.Context(), time.Minute)
		defer cancel()
		for range b.locks.Observe(ctx, "a") {
		}
		if reads := len(b.requests("lock")); reads < 80 || reads > 240 {
			b.Errorf("%d reads in a minute", reads)
		}
	})
}
