package looptest_test

import (
	"bytes"
	"testing"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/raftpb"
)

// An echo returns each command as its result. What follows a "|" is the detail.
type echo struct{ actortest.Journal }

func (e *echo) Apply(c machine.Command) ([]byte, error) {
	_, err := e.Journal.Apply(c)
	return c.Data, err
}

func (*echo) SetHooks(h *hooks.Machine) { h.SplitResult = splitAtBar }

func splitAtBar(whole []byte) (result, detail []byte) {
	if k := bytes.IndexByte(whole, '|'); k >= 0 {
		return whole[:k], whole[k:]
	}
	return whole, nil
}

func spawnEcho(t *testing.T) *actortest.Fixture {
	f := actortest.NewFixture(t, 1)
	f.Configure = func(c *config.Config) { c.SessionBytesMax = 200 }
	spawnWith(f, 1, func() machine.Machine { return &echo{} })
	f.Elect()
	return f
}

// A member that has restored a snapshot has no details, and must evict the same sessions.
func TestADetailEvictsNoSession(t *testing.T) {
	f := spawnEcho(t)
	detail := "|" + string(make([]byte, 200))
	request := actortest.InSession(f.OpenSession(1), 1, 1, "text"+detail)
	for range 2 {
		got := actortest.Done[*raftpb.Proposed](f, 1, request)
		if string(got.Result) != "text" || string(got.Detail) != detail {
			t.Errorf("got %q with the detail %q", got.Result, got.Detail)
		}
	}
}

// The format of snapshots has no room for the detail.
func TestASnapshotHasNoDetails(t *testing.T) {
	f := spawnEcho(t)
	request := actortest.InSession(f.OpenSession(1), 1, 1, "text|detail")
	actortest.Done[*raftpb.Proposed](f, 1, request)
	actortest.Done[*raftpb.SnapshotTaken](f, 1, &raftpb.TakeSnapshot{})
	f.Stop(1)
	f.Spawn(1, &actortest.Journal{})
	if got := actortest.Done[*raftpb.Proposed](f, 1, request).Result; string(got) != "text" {
		t.Errorf("got %q, want \"text\"", got)
	}
}
