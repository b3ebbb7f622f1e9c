//go:build !linux

package cloud

import (
	"errors"
	"os"
	"runtime"
)

// Check returns an error that names all that the host lacks for the model, with the remedies.
func Check() error {
	return errors.New("the model of cloud hardware needs Linux, but this is " + runtime.GOOS)
}

func runAs(role, Config, func(*Host) int) (int, error) { return 0, Check() }

type loopDevice int

func (loopDevice) mount(string) error { return Check() }
func unmount(string) error            { return Check() }
func syncData(f *os.File) error       { return f.Sync() }
