package persist_test

import (
	"archive/zip"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/persist"
)

// A journal is the machine of the groups in groups.zip. It remembers all of its commands.
type journal struct{ lines []journalLine }

type journalLine struct {
	Index raft.Index
	Term  raft.Term
	Time  int64
	Sum   string
}

func (j *journal) Apply(c raft.Command) ([]byte, error) {
	sum := fmt.Sprintf("%x", sha256.Sum256(c.Data))
	j.lines = append(j.lines, journalLine{c.Index, c.Term, c.Time.UnixNano(), sum})
	return fmt.Append(nil, len(j.lines)), nil
}

func (j *journal) Query([]byte) ([]byte, error) { return json.Marshal(j.lines) }
func (j *journal) Restore(r io.Reader) error    { return json.NewDecoder(r).Decode(&j.lines) }

func (j *journal) Snapshot() (raft.View, error) {
	data, err := j.Query(nil)
	return journalView{bytes.NewReader(data)}, err
}

type journalView struct{ *bytes.Reader }

func (journalView) Release() {}

// An earlyGroup runs on stores of 4b782e1. The exported fields are from content.json.
type earlyGroup struct {
	Founders raft.ID
	Voters   map[raft.ID]bool // false: a learner
	Lines    []journalLine
	// The first command of Session was applied at Index, with Result.
	Session, Index uint64
	Result         string

	t         *testing.T
	ctx       context.Context
	dir       string
	system    *actor.ActorSystem
	transport *raft.MemoryTransport
	pids      map[raft.ID]*actor.PID
	stores    []*persist.Store
	client    *raft.Client
}

func newEarlyGroup(t *testing.T, name string) *earlyGroup {
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	t.Cleanup(cancel)
	quiet := func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) }
	g := &earlyGroup{
		t: t, ctx: ctx, dir: t.TempDir(), transport: raft.NewMemoryTransport(),
		system: actor.NewActorSystem(actor.WithLoggerFactory(quiet)),
		pids:   map[raft.ID]*actor.PID{},
	}
	t.Cleanup(g.stop)
	archive, err := zip.OpenReader("testdata/4b782e1/groups.zip")
	g.must(err)
	defer archive.Close()
	files, err := fs.Sub(archive, name)
	g.must(err)
	g.must(os.CopyFS(g.dir, files))
	content, err := fs.ReadFile(files, "content.json")
	g.must(err)
	g.must(json.Unmarshal(content, g))
	return g
}

func (g *earlyGroup) must(err error) {
	g.t.Helper()
	if err != nil {
		g.t.Fatal(err)
	}
}

func (g *earlyGroup) retry(try func() error) {
	g.t.Helper()
	for err := try(); err != nil; err = try() {
		if g.ctx.Err() != nil {
			g.t.Fatal(err)
		}
		time.Sleep(10 * time.Millisecond)
	}
}

// start starts the members in Voters.
func (g *earlyGroup) start() {
	for id := range g.Voters {
		store, err := persist.Open(filepath.Join(g.dir, fmt.Sprint(id)),
			persist.Options{Logger: hclog.NewNullLogger(), SegmentBytes: 256 << 10})
		g.must(err)
		g.stores = append(g.stores, store)
		cfg := raft.Config{
			Group: "journal", ID: id, Store: store, Transport: g.transport,
			DiskStallTimeout: time.Minute,
		}
		for founder := raft.ID(1); founder <= g.Founders && id <= g.Founders; founder++ {
			cfg.Members = append(cfg.Members, raft.Member{ID: founder})
		}
		pid, err := raft.Spawn(g.system.Root, cfg, func() raft.Machine { return &journal{} })
		g.must(err)
		g.pids[id] = pid
	}
	g.client = raft.NewClient(g.system, g.pids[1])
}

func (g *earlyGroup) stop() {
	if g.client != nil {
		g.client.Close()
	}
	for _, pid := range g.pids {
		g.must(g.system.Root.StopFuture(pid).Wait())
	}
	for _, store := range g.stores {
		g.must(store.Close())
	}
	g.client, g.stores = nil, nil
	clear(g.pids)
}

// read returns the state and the members that one member has.
func (g *earlyGroup) read(id raft.ID) (lines []journalLine, voters map[raft.ID]bool) {
	client := raft.NewClient(g.system, g.pids[id])
	defer client.Close()
	_, err := client.Ready(g.ctx, g.pids[id])
	g.must(err)
	state, err := client.QueryLocal(g.ctx, nil, 0)
	g.must(err)
	g.must(json.Unmarshal(state.Data, &lines))
	status, err := client.Status(g.ctx, g.pids[id])
	g.must(err)
	voters = map[raft.ID]bool{}
	for _, m := range status.Members {
		voters[raft.ID(m.Id)] = m.Voter
	}
	return lines, voters
}

// expectSession repeats the first command of the session, which must not be applied again.
func (g *earlyGroup) expectSession() {
	g.retry(func() error {
		reply, err := g.system.Root.RequestFuture(g.pids[1], &raft.Propose{
			Command: []byte("once"), Session: g.Session, Sequence: 1, LowestUnanswered: 1,
		}, time.Minute).Result()
		done, ok := reply.(*raft.Proposed)
		if !ok {
			return fmt.Errorf("got %v, %v, want a result", reply, err)
		}
		if done.Index != g.Index || string(done.Result) != g.Result {
			g.t.Errorf("got %v, want index %d and result %s", done, g.Index, g.Result)
		}
		return nil
	})
}

// expectToContinue checks the content of all members, and adds a command.
func (g *earlyGroup) expectToContinue() {
	if g.Session != 0 {
		g.expectSession()
	}
	for id := range g.Voters {
		if lines, voters := g.read(id); !slices.Equal(lines, g.Lines) {
			g.t.Errorf("member %d: got commands %v, want %v", id, lines, g.Lines)
		} else if !maps.Equal(voters, g.Voters) {
			g.t.Errorf("member %d: got members %v, want %v", id, voters, g.Voters)
		}
	}
	next, err := g.client.Propose(g.ctx, nil)
	g.must(err)
	if want := fmt.Sprint(len(g.Lines) + 1); string(next.Data) != want {
		g.t.Errorf("got command number %s, want %s", next.Data, want)
	}
	g.Lines, _ = g.read(1)
}

func TestMigratedGroupsContinue(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for _, name := range []string{
		"single", "plain", "sessions", "snapshots", "members", "sessions-snapshots-members",
		"sessions-snapshots-unclosed",
		"settled", // the group ran long enough to commit the incarnations of all members
		"absent",  // founder 3 has never started
	} {
		t.Run(name, func(t *testing.T) {
			g := newEarlyGroup(t, name)
			for range 2 { // the second time, the stores have entries of both commits
				g.start()
				g.expectToContinue()
				g.stop()
			}
			found, err := persist.Inspect(filepath.Join(g.dir, "1"))
			g.must(err)
			if !found.OK() || found.Members[0].Configuration.Group == 0 {
				t.Errorf("got %+v, want an undamaged store with a group id", found)
			}
		})
	}
}

func TestAMigratedGroupContinuesAfterTheRemovalOfALostVoter(t *testing.T) {
	g := newEarlyGroup(t, "settled")
	delete(g.Voters, 3)
	g.start()
	g.read(1) // a read does not wait for the group id, which needs that voter
	g.retry(func() error { return g.client.RemoveMember(g.ctx, 3) })
	g.expectToContinue()
}

func TestANewMemberInstallsAnEarlySnapshot(t *testing.T) {
	g := newEarlyGroup(t, "snapshots")
	g.Voters[4] = false
	g.start()
	g.retry(func() error { return g.client.AddMember(g.ctx, 4, "") })
	g.expectToContinue()
}
