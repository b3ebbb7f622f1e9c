package snapshot

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"example.com/raftactor/persist/internal/iobudget"
	"example.com/raftactor/persist/internal/simfs"
	"example.com/raftactor/persist/internal/vfs"
)

// A slowVolume takes time for each sync and read, and records the most that were in flight.
type slowVolume struct {
	vfs.FS
	mu             sync.Mutex
	inflight, most volumeLoad // guarded by mu
	// cache records the writes, which reach the volume only with a sync. It may be nil.
	cache *slowVolume
}

type volumeLoad struct{ operations, bytes int }

func (v *slowVolume) serve(bytes int) {
	add := func(sign int) {
		v.mu.Lock()
		defer v.mu.Unlock()
		v.inflight = volumeLoad{v.inflight.operations + sign, v.inflight.bytes + sign*bytes}
		v.most.operations = max(v.most.operations, v.inflight.operations)
		v.most.bytes = max(v.most.bytes, v.inflight.bytes)
	}
	add(1)
	time.Sleep(3 * time.Millisecond)
	add(-1)
}

func (v *slowVolume) Create(name string) (vfs.File, error) {
	file, err := v.FS.Create(name)
	return &slowFile{File: file, volume: v}, err
}

type slowFile struct {
	vfs.File
	volume   *slowVolume
	unsynced int
}

func (f *slowFile) WriteAt(p []byte, off int64) (int, error) {
	if f.unsynced += len(p); f.volume.cache != nil {
		f.volume.cache.serve(len(p))
	}
	return f.File.WriteAt(p, off)
}

func (f *slowFile) Sync() error {
	f.volume.serve(f.unsynced)
	f.unsynced = 0
	return f.File.Sync()
}

func (f *slowFile) ReadAt(p []byte, off int64) (int, error) {
	f.volume.serve(len(p))
	return f.File.ReadAt(p, off)
}

func newSlowDir(t *testing.T) (*Dir, *slowVolume) {
	volume := &slowVolume{FS: simfs.New()}
	d := NewDir(volume, "/snapshots", 99, nil)
	mustDo(t, d.Init())
	return d, volume
}

func TestFewSnapshotsWriteIntoThePageCacheAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, volume := newSlowDir(t)
		volume.cache = &slowVolume{}
		var members sync.WaitGroup
		for range 12 {
			members.Go(func() {
				if _, err := writeSnapshot(d, 300<<10); err != nil {
					t.Error(err)
				}
			})
		}
		members.Wait()
		if got := volume.cache.most.operations; got != iobudget.OperationsMax {
			t.Errorf("got %d writes at once, want %d", got, iobudget.OperationsMax)
		}
	})
}

func TestManySnapshotsLoadTheVolumeLikeOne(t *testing.T) {
	for _, size := range []int{4 << 10, 300 << 10, 2500 << 10} {
		synctest.Test(t, func(t *testing.T) {
			d, volume := newSlowDir(t)
			var members sync.WaitGroup
			for range 12 {
				members.Go(func() {
					if _, err := writeSnapshot(d, size); err != nil {
						t.Error(err)
					}
				})
			}
			members.Wait()
			got := volume.most
			if got.operations > iobudget.OperationsMax || got.bytes > iobudget.BytesMax+ChunkBytes {
				t.Errorf("snapshots of %d bytes: got %+v in flight", size, got)
			}
			const want = iobudget.OperationsMax
			if size < iobudget.BytesMax/want && got.operations != want {
				t.Errorf("got %d small pieces in flight, want %d", got.operations, want)
			}
		})
	}
}

// A state machine or a transfer may hang between any two writes.
func TestAnUnfinishedSnapshotHoldsUpNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, _ := newSlowDir(t)
		for range iobudget.OperationsMax {
			w, err := d.Create(snapshotOwner1, snapshotMeta(4))
			mustDo(t, err)
			defer w.Abort()
			_, err = w.Write(someState(iobudget.BytesMax + ChunkBytes))
			mustDo(t, err)
		}
		_, err := writeSnapshot(d, 2*iobudget.BytesMax)
		mustDo(t, err)
	})
}
