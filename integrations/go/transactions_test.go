package holdfast

import (
	"sync/atomic"
	"testing"
	"time"
)

type fakeTransaction struct{ hasEnded atomic.Bool }

func (t *fakeTransaction) IsOpen() bool { return !t.hasEnded.Load() }

func (t *fakeTransaction) PreventCommit() { t.hasEnded.Store(true) }

func TestALongWaitForAnotherLockFailsOnlyWhileAClientWaitsForTheKeptOne(t *testing.T) {
	inBed(t, func(b *bed) {
		kept, transaction := b.lock("kept"), new(fakeTransaction)
		b.lock("other")
		kept.noteTransaction(transaction)
		expect(b, kept.Release(), nil, "")
		time.Sleep(time.Second)
		wait := func(name string) error {
			_, err := b.locks.Lock(b.Context(), name, MaxWait(time.Minute))
			return err
		}
		expect(b, wait("other"), ErrNotAcquired, "in time")

		other := inBackground(func() error { return wait("other") })
		time.Sleep(15 * time.Second)
		expect(b, wait("kept"), ErrNotAcquired, "keeps kept")
		expect(b, other(), ErrNotAcquired, "keeps kept")
		transaction.PreventCommit()
		time.Sleep(time.Second)
	})
}
