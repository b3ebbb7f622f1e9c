package raftactortest_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/persist"
	"example.com/raftactor/raftactortest"
	raftremote "example.com/raftactor/remote"
)

// A fileCounter is a durable state machine that counts its commands.
type fileCounter struct {
	Count int
	Index raft.Index
	path  string
}

func loadCounter(path string) raft.Machine {
	m := &fileCounter{path: path}
	if data, err := os.ReadFile(path); err == nil {
		_ = json.Unmarshal(data, m) // only save writes the file
	}
	return m
}

func (m *fileCounter) Apply(c raft.Command) ([]byte, error) {
	m.Count, m.Index = m.Count+1, c.Index
	return fmt.Append(nil, m.Count), m.save()
}

func (m *fileCounter) Query([]byte) ([]byte, error) { return fmt.Append(nil, m.Count), nil }
func (m *fileCounter) AppliedIndex() raft.Index     { return m.Index }

func (m *fileCounter) Snapshot() (raft.View, error) {
	data, err := json.Marshal(m)
	return raft.BytesView(data), err
}

func (m *fileCounter) Restore(r io.Reader) error {
	return errors.Join(json.NewDecoder(r).Decode(m), m.save())
}

func (m *fileCounter) save() error {
	file, err := os.OpenFile(m.path, os.O_WRONLY|os.O_CREATE, 0o600) // truncating is slow
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(file, `{"Count":%9d,"Index":%9d}`, m.Count, m.Index)
	return errors.Join(err, file.Close())
}

// A server is a process with a fileCounter beside its directory.
type server struct {
	client *raft.Client
	close  func(context.Context) error
}

func (s *server) Close(ctx context.Context) error { return s.close(ctx) }

func openServer(_ context.Context, s *actor.ActorSystem, o raftactor.Options) (*server, error) {
	load := func() raft.Machine { return loadCounter(o.Dir + ".db") }
	m, err := raftactor.OpenMachine(s, "count", o, load)
	if err != nil {
		return nil, err
	}
	return &server{m.Client(), m.Close}, nil
}

func spawnServer(_ context.Context, s *actor.ActorSystem, o raftactor.Options) (*server, error) {
	cfg := raft.Config{Group: "count", ID: raft.ID(o.ID)}
	for k, founder := range strings.Split(o.Founders, ",") {
		_, address, _ := strings.Cut(founder, "=")
		cfg.Members = append(cfg.Members, raft.Member{ID: raft.ID(k + 1), Address: address})
	}
	connections, err := raftremote.Start(s, raftremote.Config{Listen: o.Address, Insecure: true})
	if err != nil {
		return nil, err
	}
	store, err := persist.Open(o.Dir, persist.Options{
		SegmentBytes: 256 << 10, Logger: hclog.NewNullLogger(),
	})
	if err != nil {
		return nil, err
	}
	cfg.Store, cfg.Transport = store, connections.Transport()
	pid, err := raft.Spawn(s.Root, cfg, func() raft.Machine { return loadCounter(o.Dir + ".db") })
	if err != nil {
		return nil, err
	}
	client := raft.NewClient(s, pid)
	return &server{client, func(ctx context.Context) error {
		client.Close()
		return errors.Join(s.Root.StopFuture(pid).Wait(), store.Close(), connections.Stop(ctx))
	}}, nil
}

func TestADurableStateMachinePassesUnderFaults(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	work := func(ctx context.Context, s *server, _ *rand.Rand) error {
		_, err := s.client.Propose(ctx, nil)
		return err
	}
	for name, p := range map[string]raftactortest.Program[*server]{
		"OpenMachine": openServer, "Spawn": spawnServer,
	} {
		t.Run(name, func(t *testing.T) {
			raftactortest.Explore(t, 1, func(*testing.T) raftactortest.Scenario[*server] {
				return raftactortest.Scenario[*server]{
					Program: p, Upgrade: p, Canary: true, Work: work,
				}
			})
		})
	}
}

// The concurrent queries of a client share requests, as they do in production.
func TestConcurrentQueriesSeeTheirCommandsUnderFaults(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	raftactortest.Explore(t, 1, func(t *testing.T) raftactortest.Scenario[*server] {
		work := func(ctx context.Context, s *server, _ *rand.Rand) error {
			written, err := s.client.Propose(ctx, nil)
			if err != nil {
				return err
			}
			var callers sync.WaitGroup
			for range 16 {
				callers.Go(func() {
					got, err := s.client.Query(ctx, nil)
					if err == nil && got.Index < written.Index {
						t.Errorf("got the index %d, want at least %d", got.Index, written.Index)
					}
				})
			}
			callers.Wait()
			return nil
		}
		return raftactortest.Scenario[*server]{Program: openServer, Work: work}
	})
}
