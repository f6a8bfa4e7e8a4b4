package holdfast

import (
	"slices"
	"time"
	"unicode/utf8"

	"holdfast/internal/wire"
)

// Option changes how a lock is taken. Without options, a lock is exclusive, and a call waits until its context ends.
// It also fails if no node answers within Config.Timeout before it has joined the queue.
type Option struct {
	name  string
	apply func(*options) *Error
}

type options struct {
	ttl, maxWait, maxHold, progressWithin time.Duration
	terms                                 wire.Terms
	label                                 string
}

const (
	minTTL      = 100 * time.Millisecond
	maxDuration = 400 * 24 * time.Hour
	unlimited   = 100 * 365 * 24 * time.Hour // small enough for sums
	maxCapacity = 1_000_000
)

// TTL sets how long the lock outlives a holder that has died or is cut off: 100 ms to 400 days, by default 10 s. It
// does not limit the work, because the client renews the lock.
func TTL(ttl time.Duration) Option {
	return Option{"TTL", func(o *options) *Error {
		o.ttl = ttl.Truncate(time.Millisecond)
		return checkRange("TTL", ttl, minTTL, maxDuration)
	}}
}

// NoWait only tries the lock. If it is taken, the call fails with [ErrNotAcquired].
func NoWait() Option {
	return Option{"NoWait", func(o *options) *Error {
		o.maxWait = 0
		return nil
	}}
}

// MaxWait limits the wait for the lock, but not the work. After this positive time, the call fails with
// [ErrNotAcquired]. The search for a working node can last longer; only the context limits the whole call, which
// returns at most a second after its end.
func MaxWait(limit time.Duration) Option {
	return Option{"MaxWait", func(o *options) *Error {
		o.maxWait = min(limit, unlimited)
		return checkPositive("MaxWait", limit, "use NoWait to try a lock")
	}}
}

// MaxHold limits how long the lock is held. Then it is lost. Other clients get it after the release, or a TTL later.
func MaxHold(limit time.Duration) Option {
	return Option{"MaxHold", func(o *options) *Error {
		o.maxHold = min(limit, unlimited)
		return checkPositive("MaxHold", limit, "omit the option for no limit")
	}}
}

// ProgressWithin renews the lock only while [Held.ReportProgress] is called at least this often, so that work that
// hangs loses its lock.
func ProgressWithin(interval time.Duration) Option {
	return Option{"ProgressWithin", func(o *options) *Error {
		o.progressWithin = interval
		return checkPositive("ProgressWithin", interval, "omit the option for no limit")
	}}
}

// Shared takes a read lock: other shared holders can have it at the same time, but no exclusive one.
func Shared() Option {
	return Option{"Shared", func(o *options) *Error { return o.setMode(wire.Shared) }}
}

// Semaphore takes some permits of a semaphore that has capacity permits in all. All clients must give the same
// capacity.
func Semaphore(permits, capacity int) Option {
	return Option{"Semaphore", func(o *options) *Error {
		if permits < 1 || permits > capacity || capacity > maxCapacity {
			return invalid("Semaphore has permits %d and capacity %d; it needs 1 <= permits <= capacity <= %d",
				permits, capacity, maxCapacity)
		}
		o.terms.Permits, o.terms.Capacity = permits, capacity
		return o.setMode(wire.Semaphore)
	}}
}

// Label describes the holder to operators and in the errors of other clients. The default names host and process.
func Label(text string) Option {
	return Option{"Label", func(o *options) *Error {
		o.label = text
		return checkText("Label", text)
	}}
}

func (o *options) setMode(mode string) *Error {
	if o.terms.Mode != wire.Exclusive && o.terms.Mode != mode {
		return invalid("a semaphore cannot be shared; give either Shared or Semaphore")
	}
	o.terms.Mode = mode
	return nil
}

// parseOptions refuses the options that have no meaning for a method.
func parseOptions(given []Option, method string, refused ...string) (options, *Error) {
	o := options{ttl: defaultTTL, maxWait: unlimited, maxHold: unlimited, progressWithin: unlimited}
	o.terms.Mode = wire.Exclusive
	for _, option := range given {
		if option.apply == nil {
			continue
		}
		if slices.Contains(refused, option.name) {
			return o, invalid("%s does not take the option %s; remove it", method, option.name)
		}
		if err := option.apply(&o); err != nil {
			return o, err
		}
	}
	return o, nil
}

func checkRange(field string, value, least, most time.Duration) *Error {
	if value < least || value > most {
		return invalid("%s is %v; it must be a duration from %v to %v", field, value, least, most)
	}
	return nil
}

func checkPositive(field string, value time.Duration, advice string) *Error {
	if value <= 0 {
		return invalid("%s is %v; it must be positive, so %s", field, value, advice)
	}
	return nil
}

// checkText refuses what JSON would change silently, so that two different names never mean the same lock.
func checkText(field, text string) *Error {
	if !utf8.ValidString(text) {
		return invalid("%s is %q; it must be valid UTF-8", field, text)
	}
	return nil
}
