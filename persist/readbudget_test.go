package persist

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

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
	const few = iobudget.OperationsMax
	for name, tt := range map[string]struct {
		entryBytes, snapshotReaders int
		want                        int64
	}{
		"entries":       {entryBytes: 10, want: few},
		"snapshots":     {entryBytes: 10, snapshotReaders: 3 * few, want: few},
		"both":          {entryBytes: 10, snapshotReaders: few, want: few},
		"large entries": {entryBytes: iobudget.BytesMax / few, want: few / 2},
	} {
		synctest.Test(t, func(t *testing.T) {
			disk := simfs.New()
			volume, options := &hookedReads{FS: disk, onRead: func() {}}, onDisk(disk, 1)
			options.fs = volume
			s := mustOpen(t, useDir, options)
			var reads []func() error
			for group := range 3 * few {
				m := mustMember(t, s, fmt.Sprint("g", group), 1)
				appendSome(t, m, 1, 1, tt.entryBytes, node.EntryCommand)
				commitAll(t, s, m)
				snapshot := makeSnapshot(t, m, 1, 1, 100)
				reads = append(reads, func() (err error) {
					if group < tt.snapshotReaders {
						_, err = readState(m, snapshot)
					} else {
						_, err = m.ReadEntries(1, 2, node.Unlimited)
					}
					return err
				})
			}
			var inflight atomic.Int64
			served := make(chan struct{})
			volume.onRead = func() {
				inflight.Add(1)
				<-served
			}
			var readers sync.WaitGroup
			for _, read := range reads {
				readers.Go(func() {
					if err := read(); err != nil {
						t.Error(err)
					}
				})
			}
			synctest.Wait()
			if got := inflight.Load(); got != tt.want {
				t.Errorf("%s: got %d reads in flight, want %d", name, got, tt.want)
			}
			close(served)
			readers.Wait()
			must(t, s.Close())
		})
	}
}
