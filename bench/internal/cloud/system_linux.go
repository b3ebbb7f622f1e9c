package cloud

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// runTool runs a program. An error contains its output.
func runTool(words ...string) error {
	if out, err := exec.Command(words[0], words[1:]...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", strings.Join(words, " "), err, bytes.TrimSpace(out))
	}
	return nil
}

// writeSetting sets a file of /proc or /sys.
func writeSetting(name, value string) error { return os.WriteFile(name, []byte(value), 0) }

// onOwnThread calls f on a thread that ends afterwards, so f may change its namespaces and its
// priority. The processes that f starts inherit both.
func onOwnThread(f func() error) error {
	result := make(chan error)
	go func() {
		runtime.LockOSThread()
		if unix.Gettid() == unix.Getpid() { // the first thread never ends, so keep it occupied
			defer runtime.UnlockOSThread()
			result <- onOwnThread(f)
			return
		}
		result <- f()
	}()
	return <-result
}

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
