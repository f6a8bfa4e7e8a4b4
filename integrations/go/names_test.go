package holdfast

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestAKnownNameIsFoundWhileNoNameServerAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		answers := make(chan []string, 1)
		known := &names{life: t.Context(), start: func(task func()) { go task() }, hosts: map[string]*knownHost{},
			lookUp: func(ctx context.Context, _ string) ([]string, error) {
				select {
				case found := <-answers:
					return found, nil
				case <-ctx.Done():
					return nil, ctx.Err()
				}
			}}
		expect := func(expected ...string) {
			t.Helper()
			start := time.Now()
			found, err := known.find(t.Context(), "lock")
			if !slices.Equal(found, expected) || time.Since(start) > maxRefreshWait {
				t.Fatalf("found %v, %v after %v; expected %v", found, err, time.Since(start), expected)
			}
		}

		answers <- []string{"192.0.2.1", "192.0.2.2"}
		expect("192.0.2.1", "192.0.2.2")
		time.Sleep(time.Hour)
		expect("192.0.2.1", "192.0.2.2")
		answers <- []string{"192.0.2.3", "192.0.2.2"}
		synctest.Wait()
		expect("192.0.2.2", "192.0.2.3")

		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := known.find(ctx, "new"); err == nil || known.problemOf("new") == "" {
			t.Fatalf("a name without an answer has the error %v and the problem %q", err, known.problemOf("new"))
		}
	})
}
