package holdfast

import (
	"context"
	"slices"
	"time"
)

const (
	raceSteps   = 12
	repeatSteps = 4 // after this many steps, a silent address can get the request again, on a new connection

	usualDelay, minDelay, longTTL = 250 * time.Millisecond, 50 * time.Millisecond, time.Minute
)

// raceDelay returns the time between two steps. The delay is 250 ms, or more if nodes answer slowly or the TTL is long.
// It is at most an eighth of the TTL, so that the lease has time for several steps, but never less than 50 ms.
func raceDelay(ttl, response time.Duration) time.Duration {
	return min(max(usualDelay, 2*response, min(ttl, longTTL)/40), max(ttl/8, minDelay))
}

// raceTurn is the state of one address in a race, which decides when the address is asked next.
type raceTurn struct {
	dueStep, connectedStep int
	hasFailed              bool
}

// race sends one request to more and more addresses, until one gives a valid answer (docs/developers/failover.md).
// Other calls then follow the winner. An error other than ErrUnavailable ends the race.
//
// Each step begins at most one attempt. If an attempt fails, the race also begins one at once, but only at an address
// that it has not asked yet. These rules limit the load while a cluster has no leader.
func race[T any](ctx context.Context, n *nodes, r *route, delay time.Duration,
	send func(context.Context, address) (T, *Error)) (answer T, winner address, _ *Error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type result struct {
		from   address
		answer T
		err    *Error
	}
	results, step := make(chan result), 0
	var open []address
	turns := map[address]*raceTurn{}
	turnOf := func(a address) *raceTurn {
		if turns[a] == nil {
			turns[a] = &raceTurn{dueStep: -1, connectedStep: -repeatSteps}
		}
		return turns[a]
	}
	// placeOf returns the rank of an address; the lowest rank is asked next. Addresses that have not been asked yet
	// come first. Next comes a load balancer that is due for a new connection, so that retries at failing members
	// cannot delay it. The other addresses follow in the order in which they are due.
	placeOf := func(a address) int {
		turn := turnOf(a)
		if turn.dueStep < 0 {
			return -raceSteps
		} else if turn.dueStep <= step && step-turn.connectedStep >= repeatSteps && n.addresses.isShared(a) {
			return turn.dueStep - raceSteps
		}
		return turn.dueStep
	}
	// beginAttempt asks the next address, if one is due at this step.
	beginAttempt := func(latestStep int) {
		isFirst := len(turns) == 0
		a := slices.MinFunc(n.addresses.inOrder(), func(a, b address) int { return placeOf(a) - placeOf(b) })
		turn, isShared := turnOf(a), n.addresses.isShared(a)
		if turn.dueStep > latestStep {
			return
		}
		// If this attempt gets no answer, the race repeats it on a new connection in only two cases. The first attempt
		// of a race uses an existing connection, which can be dead. At a load balancer, a new connection can lead to
		// another node. In all other cases, a repetition would only add handshakes.
		if turn.dueStep = raceSteps; isShared || isFirst && n.addresses.hasAnswers() {
			turn.dueStep = step + repeatSteps
		}
		if !isFirst && (isShared || !turn.hasFailed) && step-turn.connectedStep >= repeatSteps {
			turn.connectedStep = step
			r.reconnect(a)
		}
		open = append(open, a)
		n.client.tasks.start(func() {
			answer, err := send(ctx, a)
			select {
			case results <- result{a, answer, err}:
			case <-ctx.Done():
			}
		})
	}
	steps := time.NewTicker(delay)
	defer steps.Stop()
	for beginAttempt(step); step < raceSteps; {
		select {
		case <-ctx.Done():
			return answer, winner, cancelled(ctx)
		case <-steps.C:
			if step++; step < raceSteps {
				beginAttempt(step)
			}
		case it := <-results:
			if it.err == nil {
				n.addresses.moveToFront(it.from)
			}
			if it.err == nil || it.err.Err != ErrUnavailable {
				return it.answer, it.from, it.err
			}
			at := slices.Index(open, it.from)
			open = slices.Delete(open, at, at+1)
			turnOf(it.from).dueStep, turnOf(it.from).hasFailed = step+1, true
			n.noteFailure(r, it.from, it.err.Message)
			beginAttempt(-1)
		}
	}
	for _, a := range open {
		n.noteFailure(r, a, n.silenceOf(a))
	}
	return answer, winner, r.failures.noNodeAnswers("")
}
