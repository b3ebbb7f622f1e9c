package cloud

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sync/errgroup"
)

// A Host is the model, as the guest sees it. Only one goroutine may use it at a time.
type Host struct {
	model Model
	dir   string
	free  []loopDevice
}

// Volumes are the result of one call of [Host.Mount].
type Volumes struct {
	host  *Host
	dirs  []string
	loops []loopDevice
}

// Model returns the description of the hardware.
func (h *Host) Model() Model { return h.model }

// Dir returns a directory for mount points and other files. It is on no volume, and is removed with
// the model.
func (h *Host) Dir() string { return h.dir }

// Mount creates directories, and mounts a new, empty volume on each. They stay until Unmount, or
// the end of the guest. After an error, the guest should end.
func (h *Host) Mount(dirs ...string) (*Volumes, error) {
	if len(dirs) > len(h.free) {
		return nil, fmt.Errorf("mounting %d volumes: only %d are free: raise Config.Volumes",
			len(dirs), len(h.free))
	}
	v := &Volumes{host: h, dirs: dirs, loops: h.free[:len(dirs)]}
	h.free = h.free[len(dirs):]
	var mounts errgroup.Group
	for i, dir := range dirs {
		mounts.Go(func() error {
			if err := os.MkdirAll(dir, 0o700); err != nil {
				return err
			}
			if err := v.loops[i].mount(dir); err != nil {
				return fmt.Errorf("mounting a volume on %s: %w", dir, err)
			}
			return nil
		})
	}
	if err := mounts.Wait(); err != nil {
		return nil, err
	}
	return v, nil
}

// Unmount discards the volumes with their data, and frees their memory. All their files must be
// closed.
func (v *Volumes) Unmount() error {
	var errs []error
	for i, dir := range v.dirs {
		if err := unmount(dir); err != nil {
			errs = append(errs, fmt.Errorf("unmounting %s: %w", dir, err))
		} else {
			v.host.free = append(v.host.free, v.loops[i])
		}
	}
	v.dirs, v.loops = nil, nil
	return errors.Join(errs...)
}
