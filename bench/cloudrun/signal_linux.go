package main

import (
	"os"
	"syscall"
)

// signalGroup signals the process group of the guest, which contains only the guest and its
// descendants.
func signalGroup(s os.Signal) {
	_ = syscall.Kill(0, s.(syscall.Signal)) // cannot fail: the group contains the caller
}
