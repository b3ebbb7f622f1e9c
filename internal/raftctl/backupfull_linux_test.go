package raftctl

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"example.com/raftactor"
)

// smallVolume returns the directory of a volume of 1 MiB.
func smallVolume(t *testing.T) string {
	dir := t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=1m"); err != nil {
		t.Skip("the test needs the right to mount:", err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) })
	return dir
}

// leaveFree fills a volume with a file of another program.
func leaveFree(t *testing.T, volume string, bytes int64) {
	var space syscall.Statfs_t
	must(t, syscall.Statfs(volume, &space))
	filler := make([]byte, int64(space.Bavail)*int64(space.Bsize)-bytes)
	must(t, os.WriteFile(filepath.Join(volume, "other"), filler, 0o600))
}

func TestABackupOnAFullVolumeNamesTheRemedyAndDeletesNothing(t *testing.T) {
	page := int64(os.Getpagesize())
	for name, freeBytes := range map[string]int64{"for the list": 0, "for the group": page} {
		simulateAs(t, "no room "+name, func(t *testing.T) {
			volume, o := smallVolume(t), raftactor.Options{Address: freeAddress(t)}
			dir := filepath.Join(volume, "backups")
			backUp := func(args ...string) []string {
				time.Sleep(time.Minute)
				return append([]string{"backup", "--insecure", "--at", o.Address}, args...)
			}
			for _, backups := range []int{2, 3} { // the second group replaces the first
				o.Address = freeAddress(t)
				propose(t, foundList(t, o), strings.Repeat("x", int(page)))
				for range backups {
					timed(t, exitOK, "", backUp("--all", dir, "--keep=7")...)
				}
			}
			before := namesIn(t, dir)
			leaveFree(t, volume, freeBytes)

			spare := strings.Join([]string{before[0], before[2], before[3]}, ", ")
			timed(t, exitFailed, "the volume of "+dir+" is full: enlarge it, or delete some of "+
				"these backups there, which newer ones replace: "+spare+";",
				backUp("--all", dir, "--keep=1")...)
			if after := namesIn(t, dir); !slices.Equal(after, before) {
				t.Errorf("got %v, want %v", after, before)
			}
			want := "the volume of " + volume + " is full: enlarge it, or delete other files"
			timed(t, exitFailed, want, backUp("--all", volume, "--keep=1")...)
			timed(t, exitFailed, want, backUp("--all", filepath.Join(volume, "new"))...)
			timed(t, exitFailed, want, backUp("--group=list", filepath.Join(volume, "new"))...)
		})
	}
}
