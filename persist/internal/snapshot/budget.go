package snapshot

import "example.com/raftactor/internal/platform/locks"

// When the log is full, all members of a store take their snapshots at once. A network volume has a
// limited rate, and serves requests in their order. Each write of the log would therefore wait for
// a piece of every snapshot: for seconds, with 100 groups.

const (
	// pieceBytes is the most that the snapshots of a store sync or read back at a time. A sync of
	// the log waits for it: with 8 MiB, the 99th percentile of proposals was 18 ms while 1 GB was
	// written, with 1 MiB 6 ms, and 2 ms without a snapshot.
	pieceBytes = 1 << 20
	// operationsMax is the number of small pieces that share pieceBytes. Their time is mostly the
	// volume's latency, which they can overlap.
	operationsMax = 4
	shareBytes    = pieceBytes / operationsMax
)

// An ioBudget bounds the I/O that the new snapshots of a store have in flight. It admits operations
// in the order of their calls, and is safe for concurrent use.
type ioBudget struct {
	// admission is held while one operation collects its shares.
	admission locks.Mutex
	shares    chan struct{} // has an element for each share in use
}

func newIOBudget() *ioBudget { return &ioBudget{shares: make(chan struct{}, operationsMax)} }

// run waits until an operation on so many bytes fits the budget, and runs it. The operation must
// wait only for the disk, and never for a state machine or the network.
func (b *ioBudget) run(bytes int64, operation func() error) error {
	shares := min(1+bytes/shareBytes, operationsMax)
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
