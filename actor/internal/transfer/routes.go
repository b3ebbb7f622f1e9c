package transfer

import "sync"

// Routes counts the running senders of an actor system by the address of their peer. The zero value
// is ready, and safe for concurrent use.
type Routes struct {
	mu      sync.Mutex
	senders map[string]int64 // guarded by mu
}

func (r *Routes) add(address string, senders int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.senders == nil {
		r.senders = map[string]int64{}
	}
	if r.senders[address] += senders; r.senders[address] == 0 {
		delete(r.senders, address)
	}
}

// chunkBytes returns the size of a new chunk. Transfers take turns on a link. If each of many had
// large chunks, all would wait for so long that they time out, again and again.
func (r *Routes) chunkBytes(address string) int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return max(ChunkBytes/max(r.senders[address], 1), chunkBytesMin)
}
