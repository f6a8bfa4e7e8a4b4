// Package holdfast takes locks and elects leaders in a Holdfast cluster.
//
// A lock is a context. The client renews the lock in the background, and cancels the context before another client
// can get the lock. Then [context.Cause] says why.
//
//	locks, err := holdfast.New(holdfast.Config{}) // the addresses come from HOLDFAST_ENDPOINTS
//	if err != nil {
//		return err
//	}
//	defer locks.Close()
//	return locks.WithLock(ctx, "videos/42", func(ctx context.Context, held *holdfast.Held) error {
//		return render(ctx, held.Token())
//	})
//
// No context can stop a program that freezes just before a write. So write with the fencing token of the lock, for
// example through the package guard. For unit tests, the package holdfasttest has a cluster in memory.
//
// Locks are not reentrant: a second call for the same name waits for the first, also in the same goroutine. All
// methods are safe for concurrent use. The client repeats a request at other nodes, with one effect.
package holdfast
