package raftctl

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"example.com/raftactor"
)

// makeReadOnly takes the right to write from a directory. Permissions do not hold for root.
func makeReadOnly(t *testing.T, dir string) (undo func()) {
	if os.Geteuid() != 0 {
		must(t, os.Chmod(dir, 0o500))
		return func() { must(t, os.Chmod(dir, 0o700)) }
	}
	if err := syscall.Mount(dir, dir, "", syscall.MS_BIND, ""); err != nil {
		t.Skip("root needs the right to mount:", err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) })
	must(t, syscall.Mount("", dir, "", syscall.MS_REMOUNT|syscall.MS_BIND|syscall.MS_RDONLY, ""))
	return func() { must(t, syscall.Unmount(dir, syscall.MNT_DETACH)) }
}

func TestDrainFailsIfTheDirectoryHasBecomeUnwritable(t *testing.T) {
	simulate(t, func(t *testing.T) {
		hosts := startTenantHosts(t, func(_ int, o *raftactor.Options) {
			o.Dir, o.Insecure = t.TempDir(), true
		})
		o := hosts[0].options
		drain := []string{"process", "drain", "--wait", "--insecure", "--at", o.Address}
		undo := makeReadOnly(t, filepath.Join(o.Dir, "snapshots"))
		timed(t, exitFailed, "would not start again: it cannot write "+o.Dir, drain...)
		undo()
		own := filepath.Join(o.Dir, "export.wal")
		must(t, os.Mkdir(own, 0o700))
		defer makeReadOnly(t, own)()
		timed(t, exitOK, "leads no group", drain...)
	})
}
