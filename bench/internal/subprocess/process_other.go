//go:build !linux

package subprocess

import (
	"errors"
	"syscall"
)

// EndWithParent has no effect here: after an interrupt, another program may be left.
func EndWithParent() *syscall.SysProcAttr { return nil }

// UsageOf is not known here.
func UsageOf(int) (cpuSeconds, residentBytes float64, err error) {
	return 0, 0, errors.ErrUnsupported
}
