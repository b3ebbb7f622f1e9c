// Command oldkv is the key-value service on hashicorp/raft, with the routes that a move needs. It
// keeps its log in memory, so it is only good for trying the move.
//
//	oldkv DIRECTORY OWN-HOST ALL-HOSTS...
//
// It serves HTTP on port 8000 of its host. The last three routes fail unless it leads.
//
//	GET  /leader        returns the leader's host
//	POST /stop-writes   waits for the writes in this process, and refuses further ones
//	PUT  /keys/KEY      sets a key to the body
//	POST /snapshot      takes a snapshot with all writes
//	GET  /summary       returns the summary of all keys
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"sync"
	"time"

	hashicorp "github.com/hashicorp/raft"

	kvstore "example.com/raftactor/examples/hashicorp"
)

const timeout = 10 * time.Second

type server struct {
	raft  *hashicorp.Raft
	store *kvstore.OldStore

	mu        sync.RWMutex // held for reading during a write
	isStopped bool         // guarded by mu
}

func main() {
	if len(os.Args) < 4 {
		log.Fatal("usage: oldkv DIRECTORY OWN-HOST ALL-HOSTS...")
	}
	s, err := start(os.Args[1], os.Args[2], os.Args[3:])
	if err != nil {
		log.Fatal(err)
	}
	log.Fatal(http.ListenAndServe(net.JoinHostPort(os.Args[2], "8000"), s.handler()))
}

func start(dir, own string, hosts []string) (*server, error) {
	addressOf := func(host string) string { return net.JoinHostPort(host, "8001") }
	var all hashicorp.Configuration
	for _, host := range hosts {
		all.Servers = append(all.Servers, hashicorp.Server{
			ID: hashicorp.ServerID(host), Address: hashicorp.ServerAddress(addressOf(host)),
		})
	}
	transport, err := hashicorp.NewTCPTransport(addressOf(own), nil, 3, timeout, os.Stderr)
	if err != nil {
		return nil, err
	}
	snapshots, err := hashicorp.NewFileSnapshotStore(dir, 1, os.Stderr)
	if err != nil {
		return nil, err
	}
	config, entries := hashicorp.DefaultConfig(), hashicorp.NewInmemStore()
	config.LocalID = hashicorp.ServerID(own)
	s := &server{store: kvstore.NewOldStore()}
	s.raft, err = hashicorp.NewRaft(config, s.store, entries, entries, snapshots, transport)
	if err == nil {
		_ = s.raft.BootstrapCluster(all).Error() // another member may have done it
	}
	return s, err
}

func (s *server) handler() http.Handler {
	mux := http.NewServeMux()
	for pattern, serve := range map[string]func(http.ResponseWriter, *http.Request) error{
		"GET /leader": s.leader, "POST /stop-writes": s.stopWrites, "PUT /keys/{key}": s.put,
		"POST /snapshot": s.snapshot, "GET /summary": s.summary,
	} {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			if err := serve(w, r); err != nil {
				http.Error(w, err.Error(), http.StatusServiceUnavailable)
			}
		})
	}
	return mux
}

func (s *server) leader(w http.ResponseWriter, _ *http.Request) error {
	_, host := s.raft.LeaderWithID()
	if host == "" {
		return errors.New("no leader is known")
	}
	_, err := fmt.Fprintln(w, host)
	return err
}

func (s *server) stopWrites(http.ResponseWriter, *http.Request) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.isStopped = true
	return nil
}

func (s *server) put(w http.ResponseWriter, r *http.Request) error {
	value, err := io.ReadAll(http.MaxBytesReader(w, r.Body, kvstore.ValueBytesMax))
	if err != nil {
		return err
	}
	command, err := json.Marshal(kvstore.Put{Key: r.PathValue("key"), Value: string(value)})
	if err != nil {
		return err
	}
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.isStopped {
		return errors.New("the service is moving, and takes no writes")
	}
	return s.raft.Apply(command, timeout).Error()
}

func (s *server) snapshot(http.ResponseWriter, *http.Request) error {
	if err := s.raft.Barrier(timeout).Error(); err != nil {
		return err
	}
	return s.raft.Snapshot().Error()
}

func (s *server) summary(w http.ResponseWriter, _ *http.Request) error {
	if err := s.raft.Barrier(timeout).Error(); err != nil {
		return err
	}
	return json.NewEncoder(w).Encode(s.store.Summary())
}
