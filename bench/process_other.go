//go:build !linux

package main

import (
	"errors"
	"syscall"
)

// endWithParent has no effect here: after an interrupt, another program may be left.
func endWithParent() *syscall.SysProcAttr { return nil }

// usageOf is not known here.
func usageOf(int) (cpuSeconds, residentBytes float64, err error) {
	return 0, 0, errors.ErrUnsupported
}
