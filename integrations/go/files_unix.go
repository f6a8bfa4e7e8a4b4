//go:build unix

package holdfast

import (
	"math"
	"syscall"
)

// openFilesLimit returns how many files and connections this process may have open.
func openFilesLimit() int {
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) != nil {
		return math.MaxInt32
	}
	return int(min(limit.Cur, math.MaxInt32))
}
