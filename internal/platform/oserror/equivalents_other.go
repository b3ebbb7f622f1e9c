//go:build !windows

package oserror

import "syscall"

// equivalents is empty, because this system returns the codes of Unix.
var equivalents map[syscall.Errno][]syscall.Errno
