// Package iobudget bounds the background I/O of a store, so that the log comes first on its volume.
//
// The members of a store often do the same work at the same time: they take snapshots when the log
// is full, and read for a backup or for a new process. A network volume has a limited throughput,
// and serves requests in order. Without a budget, each write of the log would wait behind a request
// from every member, which takes seconds with 100 groups.
//
// A store has one budget for new snapshots, and one for reads. Commands may be waiting for a state
// machine that needs a read, so reads must not queue behind all snapshots.
//
// The price is that all snapshots together write only [BytesMax] in the time of one sync. The log
// grows meanwhile, but cannot take the space that the store has reserved for them.
package iobudget

import "example.com/raftactor/internal/platform/locks"

const (
	// BytesMax is the most that a budget has in flight, unless one operation is larger. A sync of
	// the log has to wait behind these bytes: with 8 MiB, the 99th percentile of proposals was 18
	// ms while 1 GB was written, with 1 MiB 6 ms, and 2 ms without a snapshot.
	BytesMax = 1 << 20
	// OperationsMax is the number of small operations that may be in flight together. They mostly wait
	// for the volume's latency, so running them concurrently saves time.
	OperationsMax = 4
	shareBytes    = BytesMax / OperationsMax
)

// A Budget bounds the I/O in flight. It admits operations in the order of their calls, and is safe
// for concurrent use. A nil Budget admits all at once.
type Budget struct {
	// admission is held while one operation collects its shares.
	admission locks.Mutex
	shares    chan struct{} // has an element for each share in use
}

// New returns a budget that is not in use.
func New() *Budget { return &Budget{shares: make(chan struct{}, OperationsMax)} }

// Run waits until an operation on the given number of bytes fits the budget, and runs it. The
// operation must wait only for the disk, and never for a state machine or the network. The caller
// must hold no lock that the log's writer needs.
func (b *Budget) Run(bytes int64, operation func() error) error {
	if b == nil {
		return operation()
	}
	shares := min(1+bytes/shareBytes, OperationsMax)
	b.admission.Lock()
	for range shares {
		b.shares <- struct{}{}
	}
	b.admission.Unlock()
	defer func() {
		for range shares {
			<-b.shares
		}
	}()
	return operation()
}
