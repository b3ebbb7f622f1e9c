package hashicorp

import (
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/hashicorp/go-hclog"
	hraft "github.com/hashicorp/raft"
	hbolt "github.com/hashicorp/raft-boltdb/v2"
	hwal "github.com/hashicorp/raft-wal"
	"go.etcd.io/bbolt"

	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/workload"
)

// A storeKind is one way to keep the log of hashicorp/raft.
type storeKind struct {
	name  string
	kinds []workload.Kind
	open  func(dir string, cacheEntries int, logger hclog.Logger) (storage, error)
}

// A storage is what one server keeps.
type storage struct {
	entries   hraft.LogStore
	stable    hraft.StableStore
	snapshots hraft.SnapshotStore
	close     func() error
}

// cacheSize is the size of the cache in front of a durable store.
// Consul and Vault have 512 for appends of 64; 512 for appends of 1,024 would
// have followers read the newest entries from disk.
func cacheSize(entriesMax int) int { return 8 * entriesMax }

var (
	inmemStore = storeKind{
		name:  "inmem",
		kinds: []workload.Kind{workload.InMemory},
		open: func(string, int, hclog.Logger) (storage, error) {
			store := hraft.NewInmemStore()
			return storage{
				entries:   store,
				stable:    store,
				snapshots: hraft.NewInmemSnapshotStore(),
				close:     func() error { return nil },
			}, nil
		},
	}
	walStore = storeKind{
		name:  "wal",
		kinds: []workload.Kind{workload.InProcess, workload.InProcesses},
		open: func(dir string, cacheEntries int, logger hclog.Logger) (storage, error) {
			store, err := hwal.Open(dir, hwal.WithLogger(logger.Named("wal")))
			if err != nil {
				return storage{}, fmt.Errorf("open a raft-wal in %s: %w", dir, err)
			}
			return cachedStorage(dir, cacheEntries, store, logger)
		},
	}
	boltStore = storeKind{
		name:  "bolt",
		kinds: []workload.Kind{workload.InProcess, workload.InProcesses},
		open: func(dir string, cacheEntries int, logger hclog.Logger) (storage, error) {
			store, err := hbolt.New(hbolt.Options{
				Path: filepath.Join(dir, "raft.db"),
				BoltOptions: &bbolt.Options{
					Timeout:         time.Second,
					FreelistType:    bbolt.FreelistMapType,
					NoFreelistSync:  true,
					InitialMmapSize: 4 << 30, // of address space
				},
			})
			if err != nil {
				return storage{}, fmt.Errorf("open a raft-boltdb in %s: %w", dir, err)
			}
			return cachedStorage(dir, cacheEntries, store, logger)
		},
	}
)

// cachedStorage puts a cache in front of a durable store, and snapshots
// beside it. It owns the store.
func cachedStorage(dir string, cacheEntries int, store interface {
	hraft.LogStore
	hraft.StableStore
	Close() error
}, logger hclog.Logger,
) (storage, error) {
	cache, err := hraft.NewLogCache(cacheEntries, store)
	if err != nil {
		return storage{}, errors.Join(err, store.Close())
	}
	snapshots, err := hraft.NewFileSnapshotStoreWithLogger(dir, 2, logger.Named("snapshot"))
	if err != nil {
		return storage{}, errors.Join(err, store.Close())
	}
	return storage{entries: cache, stable: store, snapshots: snapshots, close: store.Close}, nil
}

// newNetwork returns a transport for each replica of this process.
func newNetwork(p contender.Plan, logger hclog.Logger) (map[uint64]hraft.Transport, error) {
	if p.Kind == workload.InMemory {
		return newMemoryNetwork(p), nil
	}
	network := make(map[uint64]hraft.Transport)
	for _, number := range p.Here {
		address := p.Members[number-1].Address
		config := &hraft.NetworkTransportConfig{
			Logger: logger.Named("transport"), MaxPool: 3, Timeout: RoundTrip,
		}
		transport, err := hraft.NewTCPTransportWithConfig(address, nil, config)
		if err != nil {
			err = fmt.Errorf("listen on %s for hashicorp/raft: %w", address, err)
			for _, other := range network {
				err = errors.Join(err, closeTransport(other))
			}
			return nil, err
		}
		network[number] = transport
	}
	return network, nil
}

// newMemoryNetwork connects all replicas with each other.
func newMemoryNetwork(p contender.Plan) map[uint64]hraft.Transport {
	network := make(map[uint64]hraft.Transport)
	for _, number := range p.Here {
		_, transport := hraft.NewInmemTransportWithTimeout(serverAddress(p, number), RoundTrip)
		for _, other := range network {
			transport.Connect(other.LocalAddr(), other)
			other.(*hraft.InmemTransport).Connect(transport.LocalAddr(), transport)
		}
		network[number] = transport
	}
	return network
}

func closeTransport(transport hraft.Transport) error {
	if c, ok := transport.(hraft.WithClose); ok {
		return c.Close()
	}
	return nil
}
