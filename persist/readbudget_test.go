package persist

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"example.com/raftactor/internal/harness/bubbletest"
	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/iobudget"
	"example.com/raftactor/persist/internal/simfs"
	"example.com/raftactor/persist/internal/vfs"
)

// hookedReads calls a function before each read of a segment or a complete snapshot.
type hookedReads struct {
	vfs.FS
	onRead func()
}

func (v *hookedReads) Open(name string) (vfs.File, error) {
	file, err := v.FS.Open(name)
	return hookedFile{file, v}, err
}

func (v *hookedReads) OpenWritable(name string) (vfs.File, error) {
	file, err := v.FS.OpenWritable(name)
	return hookedFile{file, v}, err
}

type hookedFile struct {
	vfs.File
	volume *hookedReads
}

func (f hookedFile) ReadAt(p []byte, off int64) (int, error) {
	f.volume.onRead()
	return f.File.ReadAt(p, off)
}

// A new process, or a backup, makes all members of a store read at once.
func TestManyReadersLoadTheVolumeLikeAFew(t *testing.T) {
	for name, read := range map[string]func(node.Storage, node.SnapshotMeta) error{
		"entries": func(m node.Storage, _ node.SnapshotMeta) error {
			_, err := m.ReadEntries(1, 4, node.Unlimited)
			return err
		},
		"snapshots": func(m node.Storage, meta node.SnapshotMeta) error {
			_, err := readState(m, meta)
			return err
		},
	} {
		bubbletest.Run(t, func(t *testing.T) {
			disk := simfs.New()
			volume, options := &hookedReads{FS: disk, onRead: func() {}}, onDisk(disk, 1)
			options.fs = volume
			s := mustOpen(t, useDir, options)
			snapshots := map[node.Storage]node.SnapshotMeta{}
			for group := range 3 * iobudget.OperationsMax {
				m := mustMember(t, s, fmt.Sprint("g", group), 1)
				appendSome(t, m, 1, 3, 10, node.EntryCommand)
				commitAll(t, s, m)
				snapshots[m] = makeSnapshot(t, m, 3, 1, 100)
			}
			var inflight atomic.Int64
			served := make(chan struct{})
			volume.onRead = func() {
				inflight.Add(1)
				<-served
			}
			var readers sync.WaitGroup
			for m, meta := range snapshots {
				readers.Go(func() {
					if err := read(m, meta); err != nil {
						t.Error(err)
					}
				})
			}
			synctest.Wait()
			if got := inflight.Load(); got != iobudget.OperationsMax {
				t.Errorf("%s: got %d reads in flight, want %d", name, got, iobudget.OperationsMax)
			}
			close(served)
			readers.Wait()
			must(t, s.Close())
		})
	}
}
