package holdfast

import "time"

// clockSlack is the difference between two clocks that reading them one after the other can explain.
const clockSlack = 10 * time.Millisecond

// instant is a moment on several clocks, because Go's monotonic clock can stand still while the machine is suspended.
type instant struct {
	monotonic time.Time
	wall      time.Time
	uptime    time.Duration // includes suspensions; 0 if the system does not tell it
}

func now() instant {
	t := time.Now()
	return instant{t, t.Round(0), uptime()}
}

// elapsed returns the time since the instant, including suspensions.
func (i instant) elapsed() time.Duration {
	t := time.Now()
	passed, onWall := t.Sub(i.monotonic), t.Round(0).Sub(i.wall)
	if onWall <= passed+clockSlack {
		return passed
	}
	if i.uptime == 0 {
		return onWall
	}
	// A step of the wall clock does not change the uptime.
	return max(passed, uptime()-i.uptime)
}
