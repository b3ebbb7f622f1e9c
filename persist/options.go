package persist

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime/debug"

	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/internal/platform/heap"
	"example.com/raftactor/internal/platform/idle"
	"example.com/raftactor/persist/internal/format"
	"example.com/raftactor/persist/internal/vfs"
)

// Options configure a store. The zero value of a field means its default.
type Options struct {
	// ClusterID names the cluster that the store belongs to, as [Store.BindCluster] does. Default:
	// any.
	ClusterID string
	// Logger is the logger. Default: [hclog.Default].
	Logger hclog.Logger
	// SegmentBytes is the size of a segment of the log, a multiple of 4 KiB. It is at least 16 KiB,
	// and may change from one opening to the next. A store uses at least two segments. The default
	// is 64 MiB, halved until 16 segments fit on the file system. If SegmentBytes exceeds the
	// default and there is no space for 8 segments of that size, Open logs a warning and uses the
	// default.
	SegmentBytes int64
	// BatchBytesMax is the approximate limit on the size of one write. In a backlog, small commands
	// of other members may double it. Default 8 MiB, at most 1 GiB.
	BatchBytesMax int
	// RecentBytesMax is the approximate limit on the memory that caches the newest entries of all
	// logs. Older entries are read from disk. Default 128 MiB, or an eighth of GOMEMLIMIT or of the
	// container's limit if that is less.
	RecentBytesMax int
	// SegmentsMax is the number of segments beyond which members are asked to take a snapshot and
	// release their entries in older segments. If a member does not, or is not open, its entries
	// are copied to the newest segment. Compaction starts earlier if the log takes a third of the
	// space available to it, and at once when space is short. Default 16. If durable grains keep
	// their states on disk, the default grows with the size of the snapshots.
	SegmentsMax int

	// hasDefaultSegmentsMax is true if the caller has left SegmentsMax zero.
	hasDefaultSegmentsMax bool
	// copyBytes limits the entries that the writer copies to a newer segment between two batches of
	// members.
	copyBytes int
	// directAfter is the number of small batches after which a segment switches to direct I/O.
	directAfter int
	fs          vfs.FS
	random      func() uint64
	// idle is nil outside of a simulation.
	idle *idle.Gate
	// synchronous disables the store's goroutines, so that tests can write batch by batch.
	synchronous bool
	// repair makes recovery delete the members whose data is damaged.
	repair bool
}

// Defaults of [Options].
const (
	segmentBytesDefault   = 64 << 20
	batchBytesMaxDefault  = 8 << 20
	recentBytesMaxDefault = 128 << 20
	segmentsMaxDefault    = 16

	// batchBytesMaxLimit stays well below the 32 bits of a batch's length, because one submission may
	// exceed BatchBytesMax.
	batchBytesMaxLimit = 1 << 30
)

// segmentBytesMin is the minimum size of a segment.
const segmentBytesMin = 4 * format.BlockBytes

// Validate reports all invalid options. It changes nothing.
func (o Options) Validate() error {
	var faults []error
	check := func(ok bool, name string, value int64, want string) {
		if !ok {
			err := fmt.Errorf("persist: options: %s is %d, want %s", name, value, want)
			faults = append(faults, err)
		}
	}
	segment, batch := o.SegmentBytes, int64(o.BatchBytesMax)
	check(segment == 0 || segment >= segmentBytesMin, "SegmentBytes", segment, "at least 16384")
	check(segment%format.BlockBytes == 0, "SegmentBytes", segment, "a multiple of 4096")
	check(batch >= 0 && batch <= batchBytesMaxLimit, "BatchBytesMax", batch, "0 to at most 1 GiB")
	check(o.RecentBytesMax >= 0, "RecentBytesMax", int64(o.RecentBytesMax), "at least 0")
	check(o.SegmentsMax >= 0, "SegmentsMax", int64(o.SegmentsMax), "at least 0")
	return errors.Join(faults...)
}

func (o Options) withDefaults() Options {
	o.SegmentBytes = cmp.Or(o.SegmentBytes, segmentBytesDefault)
	o.BatchBytesMax = cmp.Or(o.BatchBytesMax, batchBytesMaxDefault)
	o.RecentBytesMax = cmp.Or(o.RecentBytesMax,
		int(min(recentBytesMaxDefault, debug.SetMemoryLimit(-1)/8, heap.ContainerLimit()/8)))
	o.hasDefaultSegmentsMax = o.hasDefaultSegmentsMax || o.SegmentsMax == 0
	o.SegmentsMax = cmp.Or(o.SegmentsMax, segmentsMaxDefault)
	o.copyBytes = cmp.Or(o.copyBytes, 1<<20)
	o.directAfter = cmp.Or(o.directAfter, directAfterDefault)
	if o.Logger == nil {
		o.Logger = hclog.Default()
	}
	if o.fs == nil {
		o.fs = vfs.OS{}
	}
	if o.random == nil {
		o.random = rand.Uint64
	}
	return o
}

// randomNonZero returns a random number that is not zero.
func (o *Options) randomNonZero() uint64 {
	for {
		if n := o.random(); n != 0 {
			return n
		}
	}
}
