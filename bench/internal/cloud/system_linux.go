package cloud

import (
	"errors"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// writeSetting sets a file of /proc or /sys.
func writeSetting(name, value string) error { return os.WriteFile(name, []byte(value), 0) }

// releaseTime bounds the wait for the kernel to release a volume.
const releaseTime = 20 * time.Second

// retryWhileBusy repeats an operation while it fails with EBUSY. The kernel closes the files of an
// ended process in the background, and udev opens each new device for a moment.
func retryWhileBusy(operation func() error) error {
	for start := time.Now(); ; time.Sleep(10 * time.Millisecond) {
		if err := operation(); !errors.Is(err, unix.EBUSY) || time.Since(start) > releaseTime {
			return err
		}
	}
}
