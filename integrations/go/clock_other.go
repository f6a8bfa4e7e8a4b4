//go:build !linux

package holdfast

import "time"

// uptime is unknown here, so each forward step of the wall clock counts as a suspension.
func uptime() time.Duration { return 0 }
