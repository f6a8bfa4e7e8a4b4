package holdfast

import (
	"syscall"
	"time"
	"unsafe"
)

// uptime reads CLOCK_BOOTTIME, for which the standard library has no function.
func uptime() time.Duration {
	const clockBoottime = 7
	var t syscall.Timespec
	_, _, errno := syscall.RawSyscall(syscall.SYS_CLOCK_GETTIME, clockBoottime, uintptr(unsafe.Pointer(&t)), 0)
	if errno != 0 {
		return 0
	}
	return time.Duration(t.Nano())
}
