package persist

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"example.com/raftactor/node"
)

var mounts = flag.Bool("mounts", false, "try the log on ext4, XFS and tmpfs; it needs root")

func execute(t *testing.T, command ...string) {
	t.Helper()
	if out, err := exec.Command(command[0], command[1:]...).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", strings.Join(command, " "), err, out)
	}
}

// mount returns the directory of a file system, until the end of the test.
func mount(t *testing.T, arguments ...string) string {
	dir := t.TempDir()
	execute(t, append(append([]string{"mount"}, arguments...), dir)...)
	t.Cleanup(func() { execute(t, "umount", dir) })
	return dir
}

// The copy of a mounted image lacks all that the file system has only in memory, as a disk does
// after a power failure.
func TestDirectWritesOutlastAPowerFailure(t *testing.T) {
	if !*mounts {
		t.Skip("it needs the flag -mounts")
	}
	for name, c := range map[string]struct{ format, options string }{
		"ext4":                        {"mkfs.ext4 -q", "loop"},
		"ext4 that journals its data": {"mkfs.ext4 -q", "loop,data=journal"},
		"XFS":                         {"mkfs.xfs -q", "loop,nouuid"},
	} {
		t.Run(name, func(t *testing.T) {
			image := filepath.Join(t.TempDir(), "image")
			must(t, os.WriteFile(image, nil, 0o600))
			must(t, os.Truncate(image, 320<<20))
			execute(t, append(strings.Fields(c.format), image)...)
			dir := mount(t, "-o", c.options, image)
			readBesideWrites(t, dir)
			writeEntries(t, dir, func(last node.Index) {
				execute(t, "cp", "--sparse=always", image, image+".lost")
				t.Run("recovery", func(t *testing.T) {
					expectEntries(t, mount(t, "-o", c.options, image+".lost"), last)
				})
			})
		})
	}
	t.Run("tmpfs", func(t *testing.T) {
		dir := mount(t, "-t", "tmpfs", "tmpfs")
		readBesideWrites(t, dir)
		expectEntries(t, dir, writeEntries(t, dir, func(node.Index) {}))
	})
}

// writeEntries fills several segments with small batches, and now and then calls acknowledged.
func writeEntries(t *testing.T, dir string, acknowledged func(last node.Index)) (last node.Index) {
	opts := quiet()
	opts.SegmentBytes = 1 << 20
	s := mustOpen(t, filepath.Join(dir, "store"), opts)
	m, direct := mustMember(t, s, "g", 1), 0
	must(t, m.Log().SetHardState(node.HardState{Term: 1}))
	for last < 1000 {
		last++
		must(t, m.Log().Append(commands(1, last, last)))
		if syncNow(t, s, m); s.wal.segment.isDirect() {
			direct++
		}
		if last%170 == 0 {
			acknowledged(last)
		}
	}
	t.Logf("%d of %d batches were written directly", direct, last)
	must(t, m.Close())
	must(t, s.Close())
	return last
}

func expectEntries(t *testing.T, dir string, last node.Index) {
	s := mustOpen(t, filepath.Join(dir, "store"), quiet())
	defer s.Close()
	m := mustMember(t, s, "g", 1)
	defer m.Close()
	if got := readAll(t, m); !equalEntries(got, commands(1, 1, last)) {
		t.Errorf("got %d entries, want the %d that were acknowledged", len(got), last)
	}
}
