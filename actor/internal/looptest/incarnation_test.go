package looptest_test

import (
	"bytes"
	"context"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/keeper"
	"example.com/raftactor/internal/contract/spawn"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// An idleKeeper stands in for that of a Value, and takes no steps.
type idleKeeper struct{}

func (idleKeeper) OnEvent(any)                               {}
func (idleKeeper) Problems(*raftpb.Status) []*raftpb.Problem { return nil }
func (idleKeeper) Notes() []string                           { return nil }
func (idleKeeper) Reluctance() string                        { return "" }
func (idleKeeper) HasJoinedBefore(*raftpb.Status) bool       { return false }
func (idleKeeper) MayJoin() bool                             { return false }
func (idleKeeper) IsLeaving() bool                           { return false }
func (idleKeeper) DelaysFounding(bool) bool                  { return false }
func (idleKeeper) Present() context.Context                  { return context.Background() }
func (idleKeeper) Ignores(*node.Header) bool                 { return false }

func (idleKeeper) Screen(keeper.Arrival) keeper.Admission { return keeper.Admit }

func TestOutdatedStorageNeedsAPersonOnlyWithoutAKeeper(t *testing.T) {
	for name, c := range map[string]struct {
		keeper         keeper.Keeper
		record, advice string
	}{
		"Spawn": {nil, "[ERROR] raft: storage outdated", "have the leader remove member 3"},
		"Open":  {idleKeeper{}, "[WARN]  raft: storage outdated", "returns by itself"},
	} {
		t.Run(name, func(t *testing.T) {
			var out bytes.Buffer
			f, _ := actortest.NewGroup(t)
			f.Stop(3)
			logTo(f, &out, hclog.Warn)
			newMachine := func() machine.Machine { return &actortest.Journal{} }
			cfg := f.Config(3)
			cfg.Keeper = c.keeper
			pid, err := spawn.RaftActor(f.System.Root, cfg, newMachine)
			if err != nil {
				t.Fatal(err)
			}
			f.PIDs[3] = pid
			f.Settle()
			header := node.Header{From: 1, To: 3, Term: node.Term(f.Status(3).Term)}
			deliver(f, &node.Heartbeat{Header: header, Round: 1}, func(h *node.Header) {
				h.ToStart = node.NewStart(99, 1)
			})
			if !strings.Contains(out.String(), c.record) {
				t.Errorf("got the log %q, want %q", &out, c.record)
			}
			got := problemOf(f, 3, raftpb.Problem_STORAGE_OUTDATED)
			if !strings.Contains(got.GetDetail(), c.advice) {
				t.Errorf("got %v, want %q", got, c.advice)
			}
		})
	}
}
