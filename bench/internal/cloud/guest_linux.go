package cloud

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"example.com/raftactor/bench/internal/subprocess"
)

// fuseRootFD is the file that the guest inherits.
const fuseRootFD = 3

// enterHost prepares the namespaces of the guest.
func enterHost(m Model) (*Host, error) {
	var r resources
	// Outside of its namespaces, the guest would change the mounts of the real host.
	if json.Unmarshal([]byte(os.Getenv(resourcesEnv)), &r) != nil || os.Getpid() != 1 {
		return nil, fmt.Errorf("entering the model: %s is for its own processes: unset it", roleEnv)
	}
	if err := errors.Join(os.Unsetenv(roleEnv), os.Unsetenv(resourcesEnv)); err != nil {
		return nil, err
	}
	unix.CloseOnExec(fuseRootFD)
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		return nil, fmt.Errorf("making the mounts private: %w", err)
	}
	if err := unix.Mount("proc", "/proc", "proc", 0, ""); err != nil {
		return nil, fmt.Errorf("mounting /proc for the new process ids: %w", err)
	}
	return &Host{model: m, dir: r.Dir, free: r.Loops}, nil
}

// mount mounts a new, empty file system.
func (l loopDevice) mount(dir string) error {
	device, err := l.attach(fuseRootFD)
	if err != nil {
		return err
	}
	defer device.Close()
	if err := l.configureQueue(); err != nil {
		return err
	}
	// A new volume contains zeros. Without these options, ext4 would write them again, also in the
	// background of a measurement.
	const lazy = "nodiscard,lazy_itable_init=1,lazy_journal_init=1"
	if err := subprocess.RunTool("mkfs.ext4", "-q", "-E", lazy, l.path()); err != nil {
		return err
	}
	if err := unix.Mount(l.path(), dir, "ext4", 0, "noinit_itable"); err != nil {
		return err
	}
	return os.Remove(filepath.Join(dir, "lost+found"))
}

func unmount(dir string) error {
	return retryWhileBusy(func() error { return unix.Unmount(dir, 0) })
}

func syncData(f *os.File) error { return unix.Fdatasync(int(f.Fd())) }
