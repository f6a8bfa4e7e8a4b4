package holdfasttest_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"holdfast"
	"holdfast/holdfasttest"
)

func TestAnExpiredHolderKnowsItBeforeTheNextOneHasTheLock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := holdfasttest.NewCluster()
		locks, other := cluster.NewClient(), cluster.NewClient()
		defer locks.Close()
		defer other.Close()
		held, _ := locks.LockAll(t.Context(), []string{"a", "b"})
		atNextGrant := make(chan error)
		go func() {
			other.Lock(t.Context(), "b")
			atNextGrant <- held.Err()
		}()
		synctest.Wait()
		if holders, waiters := cluster.Count("b"); holders != 1 || waiters != 1 {
			t.Errorf("%d holders and %d waiters", holders, waiters)
		}

		if !cluster.Expire("b") || cluster.Expire("free") {
			t.Error("Expire does not report which lock was held")
		}

		if err := <-atNextGrant; !errors.Is(err, holdfast.ErrLost) {
			t.Error(err)
		}
	})
}

func TestAClientThatIsCutOffLosesItsLockGetsNoOtherAndContinuesLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := holdfasttest.NewCluster()
		locks, other := cluster.NewClient(), cluster.NewClient()
		defer locks.Close()
		defer other.Close()
		held, _ := locks.Lock(t.Context(), "a")

		cluster.CutOff(locks)

		if _, err := other.Lock(t.Context(), "a"); err != nil || !errors.Is(held.Err(), holdfast.ErrLost) {
			t.Error(err, held.Err())
		}
		if _, err := locks.Lock(t.Context(), "b"); !errors.Is(err, holdfast.ErrUnavailable) {
			t.Error(err)
		}
		cluster.Reconnect(locks)
		if _, err := locks.Lock(t.Context(), "b"); err != nil {
			t.Error(err)
		}
	})
}

func TestARevokedLockIsAnnouncedAtOnceAndLostAfterItsGracePeriod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := holdfasttest.NewCluster()
		locks := cluster.NewClient()
		defer locks.Close()
		held, _ := locks.Lock(t.Context(), "a")

		cluster.Revoke("a", time.Minute, "repair")

		if reason, _ := held.Revocation(); reason != "repair" {
			t.Errorf("the reason is %q", reason)
		}
		start := time.Now()
		<-held.Context().Done()
		if passed := time.Since(start); passed < 59*time.Second || passed >= time.Minute {
			t.Errorf("lost after %v", passed)
		}
	})
}

func TestExpireAlsoReachesAHolderWithoutProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := holdfasttest.NewCluster()
		locks := cluster.NewClient()
		defer locks.Close()
		held, _ := locks.Lock(t.Context(), "a", holdfast.ProgressWithin(time.Second))
		time.Sleep(2 * time.Second)

		cluster.Expire("a")

		if !errors.Is(held.Err(), holdfast.ErrLost) {
			t.Error(held.Err())
		}
	})
}

func TestExpireAlsoReachesAHolderWhoseCallHasNotReturnedYet(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := holdfasttest.NewCluster()
		locks := cluster.NewClient()
		defer locks.Close()
		for range 100 {
			held, _ := locks.Lock(t.Context(), "a")
			next := make(chan *holdfast.Held)
			go func() {
				held, _ := locks.Lock(t.Context(), "a")
				next <- held
			}()
			synctest.Wait()
			held.Release()

			cluster.Expire("a")

			if held = <-next; !errors.Is(held.Err(), holdfast.ErrLost) {
				t.Fatal(held.Err())
			}
		}
	})
}
