package kvstore

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"path/filepath"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"
	hashicorp "github.com/hashicorp/raft"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/proxytest"
)

var quiet = actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
	return slog.New(slog.DiscardHandler)
})

func TestTheDataOfHashicorpRaftMovesIn(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	want, moved := fillOldGroup(ctx, t, 1000)
	t.Logf("hashicorp/raft has %d keys", len(want))
	options := raftactor.Options{
		Founders: fmt.Sprintf("1=%s,2=%s,3=%s", proxytest.FreeAddress(t), proxytest.FreeAddress(t),
			proxytest.FreeAddress(t)),
		Insecure: true,
		Import:   ImportFrom(moved),
	}
	dir, newest := t.TempDir(), want["key 999"].Revision
	for _, key := range []string{"after the move", "after a restart"} {
		members := openNewGroup(t, dir, options)
		revision, err := members[0].Propose(ctx, Put{Key: key, Value: "new"})
		must(t, err)
		if revision <= newest {
			t.Errorf("the revision %s is %d, want more than %d", key, revision, newest)
		}
		want[key], newest = Item{"new", revision}, revision
		for _, m := range members {
			var got map[string]Item
			must(t, m.Read(ctx, func(s *Store) { got = maps.Collect(s.Items.All()) }))
			if !maps.Equal(got, want) {
				t.Errorf("%s has %d keys, which differ from the %d expected ones", m.PID().Id,
					len(got), len(want))
			}
			t.Logf("%s, %s has %d keys", key, m.PID().Id, len(got))
		}
		for _, m := range members {
			must(t, m.Close(ctx))
		}
	}
}

// openNewGroup starts three members, each as in a process of its own. The first founder waits for
// the others in Open, so it comes last.
func openNewGroup(
	t *testing.T, dir string, o raftactor.Options,
) (members []*raftactor.Value[Store, Put, uint64]) {
	for o.ID = 3; o.ID >= 1; o.ID-- {
		o.Dir = filepath.Join(dir, fmt.Sprint(o.ID))
		m, err := raftactor.Open(actor.NewActorSystem(quiet), "kv", o, Apply)
		must(t, err)
		t.Cleanup(func() { m.Close(context.Background()) })
		members = append(members, m)
	}
	return members
}

// An oldServer is a member of the group of hashicorp/raft.
type oldServer struct {
	*hashicorp.Raft
	store *OldStore
	dir   string
}

// fillOldGroup writes keys to a group of hashicorp/raft, and prepares its move. It returns the
// leader's state, and the directory to import from.
func fillOldGroup(ctx context.Context, t *testing.T, keys int) (map[string]Item, string) {
	servers := startOldGroup(t)
	for ctx.Err() == nil { // a busy machine may cause an election at any time
		for _, s := range servers {
			if s.State() == hashicorp.Leader && s.fill(keys) == nil {
				for _, other := range servers {
					must(t, other.Shutdown().Error())
				}
				writeSummary(t, s.dir, s.store.Summary())
				return s.store.Items(), s.dir
			}
		}
		time.Sleep(10 * time.Millisecond)
	}
	t.Fatal("the old group has no lasting leader")
	return nil, ""
}

func (s oldServer) fill(keys int) error {
	for k := range keys {
		command, _ := json.Marshal(Put{Key: fmt.Sprint("key ", k), Value: fmt.Sprint("value ", k)})
		if err := s.Apply(command, 0).Error(); err != nil {
			return err
		}
	}
	if err := s.Barrier(0).Error(); err != nil {
		return err
	}
	return s.Snapshot().Error()
}

func startOldGroup(t *testing.T) (servers []oldServer) {
	logger := hclog.NewNullLogger()
	var transports []*hashicorp.NetworkTransport
	var all hashicorp.Configuration
	for id := range 3 {
		transport, err := hashicorp.NewTCPTransportWithLogger("127.0.0.1:0", nil, 1, time.Minute, logger)
		must(t, err)
		transports = append(transports, transport)
		all.Servers = append(all.Servers, hashicorp.Server{
			ID: hashicorp.ServerID(fmt.Sprint(id)), Address: transport.LocalAddr(),
		})
	}
	for k, transport := range transports {
		dir := t.TempDir()
		snapshots, err := hashicorp.NewFileSnapshotStoreWithLogger(dir, 1, logger)
		must(t, err)
		cfg, log, store := hashicorp.DefaultConfig(), hashicorp.NewInmemStore(), NewOldStore()
		cfg.LocalID, cfg.Logger = all.Servers[k].ID, logger
		must(t, hashicorp.BootstrapCluster(cfg, log, log, snapshots, transport, all))
		r, err := hashicorp.NewRaft(cfg, store, log, log, snapshots, transport)
		must(t, err)
		t.Cleanup(func() { r.Shutdown().Error() })
		servers = append(servers, oldServer{r, store, dir})
	}
	return servers
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
