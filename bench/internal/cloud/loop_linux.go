package cloud

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"sync"

	"golang.org/x/sys/unix"
)

// A loopDevice is the number of a loop device. The model creates its own devices, because it
// changes the settings of their queues. No namespace contains them.
type loopDevice int

// firstLoopDevice is high, because other programs take the lowest free device.
const firstLoopDevice loopDevice = 1000

func (l loopDevice) path() string { return fmt.Sprint("/dev/loop", int(l)) }

// addLoopDevices creates devices. With an error, it also returns those that it has created.
func addLoopDevices(count int) (added []loopDevice, err error) {
	for l := firstLoopDevice; len(added) < count; l++ {
		switch err := l.control(unix.LOOP_CTL_ADD); {
		case err == nil:
			added = append(added, l)
		case !errors.Is(err, unix.EEXIST):
			return added, fmt.Errorf("creating %s: %w", l.path(), err)
		}
	}
	return added, nil
}

// removeLoopDevices removes all devices at once, because each takes tens of milliseconds.
func removeLoopDevices(all []loopDevice) error {
	var removals sync.WaitGroup
	errs := make([]error, len(all))
	for i, l := range all {
		removals.Go(func() {
			err := retryWhileBusy(func() error { return l.control(unix.LOOP_CTL_REMOVE) })
			if err != nil {
				errs[i] = fmt.Errorf("removing %s: %w", l.path(), err)
			}
		})
	}
	removals.Wait()
	return errors.Join(errs...)
}

func (l loopDevice) control(request uint) error {
	control, err := os.OpenFile(loopControl, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer control.Close()
	return unix.IoctlSetInt(int(control.Fd()), request, int(l))
}

// attach connects the device to a new volume of the FUSE mount. The kernel detaches it when the
// returned file is closed, and no file system is mounted on it.
func (l loopDevice) attach(fuseRoot int) (*os.File, error) {
	const flags = unix.O_RDWR | unix.O_DIRECT | unix.O_CLOEXEC
	backing, err := unix.Openat(fuseRoot, strconv.Itoa(int(l)), flags, 0)
	if err != nil {
		return nil, fmt.Errorf("opening the FUSE file of %s: %w", l.path(), err)
	}
	defer unix.Close(backing)
	config := unix.LoopConfig{
		Fd: uint32(backing), Size: 512,
		// Without direct I/O, the device would serve one request at a time.
		Info: unix.LoopInfo64{Flags: unix.LO_FLAGS_AUTOCLEAR | unix.LO_FLAGS_DIRECT_IO},
	}
	var device *os.File
	err = retryWhileBusy(func() (err error) {
		if device, err = os.OpenFile(l.path(), os.O_RDWR, 0); err != nil {
			return err
		}
		if err = unix.IoctlLoopConfigure(int(device.Fd()), &config); err != nil {
			device.Close() // an open file would keep an earlier volume attached
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("attaching %s: %w", l.path(), err)
	}
	return device, nil
}

// configureQueue gives an attached device the behaviour of a network volume.
func (l loopDevice) configureQueue() error {
	queue := fmt.Sprintf("/sys/block/loop%d/queue/", l)
	return errors.Join(
		writeSetting(queue+"max_sectors_kb", strconv.Itoa(requestKiBMax)),
		writeSetting(queue+"scheduler", "none"),
		writeSetting(queue+"write_cache", "write through"),
	)
}
