package subprocess

import (
	"bytes"
	"fmt"
	"os"
	"runtime"
	"strings"
	"syscall"
)

// EndWithParent has the kernel end another program when this process is killed.
func EndWithParent() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
}

// OnOwnThread calls f on a thread that ends afterwards, so f may change its namespaces and its
// priority. The processes that f starts inherit both.
func OnOwnThread(f func() error) error {
	result := make(chan error)
	go func() {
		runtime.LockOSThread()
		// The first thread never ends, so keep it occupied.
		if syscall.Gettid() == syscall.Getpid() {
			defer runtime.UnlockOSThread()
			result <- OnOwnThread(f)
			return
		}
		result <- f()
	}()
	return <-result
}

// UsageOf returns the CPU time of another process, and its memory with the pages of mapped files.
func UsageOf(pid int) (cpuSeconds, residentBytes float64, err error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, 0, err
	}
	// The fields of proc_pid_stat(5), from the third on. The name before them may have spaces.
	fields := strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:]))
	var user, system, pages float64
	_, err = fmt.Sscan(fields[14-3]+" "+fields[15-3]+" "+fields[24-3], &user, &system, &pages)
	const ticksPerSecond = 100
	return (user + system) / ticksPerSecond, pages * float64(os.Getpagesize()), err
}
