package tests

import (
	"context"
	"crypto/rand"
	"errors"
	"iter"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"holdfast"
	"holdfast/holdfasttest"
)

// onBothClusters runs a test with the double and with the real nodes of the environment, so that both stay alike.
// GoClientIT gives it a principal that may use only names below "go/", and watch only those below "go/watched/".
func onBothClusters(t *testing.T, test func(t *testing.T, locks *holdfast.Client, name string)) {
	t.Run("double", func(t *testing.T) {
		locks := holdfasttest.NewCluster().NewClient()
		defer locks.Close()
		test(t, locks, "go/name")
	})
	t.Run("real", func(t *testing.T) { test(t, realClient(t), "go/"+rand.Text()) })
}

func realClient(t *testing.T) *holdfast.Client {
	if os.Getenv("HOLDFAST_HTTP_ENDPOINTS") == "" {
		t.Fatal("HOLDFAST_HTTP_ENDPOINTS is not set; GoClientIT runs these tests")
	}
	locks := must(holdfast.New(holdfast.Config{Timeout: time.Minute}))
	t.Cleanup(func() { locks.Close() })
	return locks
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func failure[T any](_ T, err error) error { return err }

func expect(t *testing.T, err, kind error, text string) {
	t.Helper()
	if !errors.Is(err, kind) || err != nil && !strings.Contains(err.Error(), text) {
		t.Fatalf("got %v, want %v with %q", err, kind, text)
	}
}

func TestLocksInEachModeExcludeWhatTheyMust(t *testing.T) {
	onBothClusters(t, func(t *testing.T, locks *holdfast.Client, name string) {
		ctx, try := t.Context(), holdfast.NoWait()
		must(locks.Lock(ctx, name+"/read", holdfast.Shared(), holdfast.Label("reader")))
		must(locks.Lock(ctx, name+"/read", holdfast.Shared(), try))
		expect(t, failure(locks.Lock(ctx, name+"/read", try)), holdfast.ErrNotAcquired, "is locked by reader")
		expect(t, failure(locks.Lock(ctx, name+"/read", holdfast.MaxWait(time.Second))), holdfast.ErrNotAcquired, "in time")

		must(locks.Lock(ctx, name+"/gpus", holdfast.Semaphore(2, 3)))
		expect(t, failure(locks.Lock(ctx, name+"/gpus", holdfast.Semaphore(2, 3), try)), holdfast.ErrNotAcquired, "")
		must(locks.Lock(ctx, name+"/gpus", holdfast.Semaphore(1, 3), try))
		var details *holdfast.Error
		if err := failure(locks.Lock(ctx, name+"/gpus")); !errors.As(err, &details) || details.Reason != "OTHER_KIND" {
			t.Fatal(err)
		}

		expect(t, failure(locks.LockAll(ctx, []string{name, name + "/read"}, try)), holdfast.ErrNotAcquired, "/read")
		set := must(locks.LockAll(ctx, []string{name, name + "/b", name}, try))
		if !must(locks.IsCurrent(ctx, name+"/b", set.Token())) || set.Release() != nil {
			t.Fatal("the set was not held")
		}
		if must(locks.TryLease(ctx, name+"/b", time.Minute)) <= set.Token() {
			t.Fatal("the token has not grown")
		}
		expect(t, failure(locks.TryLease(ctx, name+"/b", time.Minute)), holdfast.ErrNotAcquired, "")
		for _, wrong := range []string{name + "\n", name + strings.Repeat("x", 512)} {
			expect(t, failure(locks.Lock(ctx, wrong)), holdfast.ErrInvalid, "name")
		}
		expect(t, failure(locks.IsCurrent(ctx, name, 0)), holdfast.ErrInvalid, "token")
		err := failure(locks.Lock(ctx, name, holdfast.Label("a\nb")))
		if !errors.As(err, &details) || details.Reason != "INVALID_FIELD" {
			t.Fatal(err)
		}
	})
}

func TestLocksServeManyGoroutinesOneAtATime(t *testing.T) {
	onBothClusters(t, func(t *testing.T, locks *holdfast.Client, name string) {
		var inside sync.Mutex
		var workers sync.WaitGroup
		for range 100 {
			workers.Go(func() {
				err := locks.WithLock(t.Context(), name, func(context.Context, *holdfast.Held) error {
					if !inside.TryLock() {
						return errors.New("two holders")
					}
					defer inside.Unlock()
					time.Sleep(time.Millisecond)
					return nil
				})
				if err != nil {
					t.Error(err)
				}
			})
		}
		workers.Wait()
	})
}

func TestLocksShowEachLeaderWithAndWithoutThePermissionToWatch(t *testing.T) {
	onBothClusters(t, func(t *testing.T, locks *holdfast.Client, name string) {
		for _, name := range []string{name, "go/watched/" + name} {
			next, stop := iter.Pull2(locks.Observe(t.Context(), name))
			defer stop()
			observe := func(want holdfast.Leader) {
				if got, err, _ := next(); got != want || err != nil {
					t.Errorf("got %v and %v, want %v", got, err, want)
				}
			}
			observe(holdfast.Leader{})
			start := time.Now()
			expect(t, locks.Lead(t.Context(), name, "host:80", func(_ context.Context, held *holdfast.Held) error {
				observe(holdfast.Leader{Value: "host:80", Token: held.Token()})
				return nil
			}), nil, "")
			observe(holdfast.Leader{})
			if time.Since(start) > 9*time.Second {
				t.Error("the observer has noticed both changes only when its streams ended")
			}
		}
	})
}

func TestLocksNameAMissingPermission(t *testing.T) {
	locks := realClient(t)
	expect(t, failure(locks.Lock(t.Context(), "foreign")), holdfast.ErrDenied, "acquire")
	expect(t, locks.Lead(t.Context(), "foreign", "", nil), holdfast.ErrDenied, "acquire")
	stranger := must(holdfast.New(holdfast.Config{AccessToken: "unknown"}))
	defer stranger.Close()
	expect(t, failure(stranger.Lock(t.Context(), "go/name")), holdfast.ErrDenied, "")
}
