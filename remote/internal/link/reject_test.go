package link

import (
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/raftpb"
)

func TestARejectionReplacesAReplyThatCannotBeSent(t *testing.T) {
	r := newCaller(startSystem(t, nil))
	limit := r.conn.itemBytesMax()
	for name, c := range map[string]struct {
		reply any
		want  raftpb.Code
	}{
		"invalid UTF-8":   {&raftpb.Status{Group: "\xff"}, raftpb.Code_INVALID},
		"no protobuf":     {"text", raftpb.Code_INVALID},
		"too large":       {&raftpb.Applied{Command: make([]byte, limit)}, raftpb.Code_TOO_LARGE},
		"with its header": {&raftpb.Applied{Command: make([]byte, limit-8)}, raftpb.Code_TOO_LARGE},
	} {
		r.SendUserMessage(r.pid("x", 0), c.reply)
		f, m := newFrame(nil), &actorMessage{}
		r.conn.encode(f, &r.conn.queue.drain(false)[0])
		in := &coder{decodes: true, data: f.frame()[prefixBytes:]}
		in.decodeParts(func(uint8) { in.actorMessage(m) })
		reply, err := DecodeMessage(m.name, m.data)
		if got, _ := reply.(*raftpb.Rejected); got.GetCode() != c.want {
			t.Errorf("%s: got %v, %v, want %v", name, got, err, c.want)
		}
	}
}

// largeResult is a machine whose results fit into no frame.
type largeResult struct{ nothing }

func (largeResult) Apply(raft.Command) ([]byte, error) { return make([]byte, FrameBytesMin), nil }

func TestAFollowerLearnsThatTheLeadersReplyIsTooLarge(t *testing.T) {
	systems := []*testSystem{startSystem(t, nil), startSystem(t, nil)}
	members := []raft.Member{
		{ID: 1, Address: systems[0].cfg.Address}, {ID: 2, Address: systems[1].cfg.Address},
	}
	var pids []*actor.PID
	for i, s := range systems {
		pid, err := raft.Spawn(s.cfg.Actors.Root, raft.Config{
			Group: "g", ID: members[i].ID, Members: members, Store: raft.NewMemoryStore(),
			Transport: s.Transport,
		}, func() raft.Machine { return largeResult{} })
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = s.cfg.Actors.Root.StopFuture(pid).Wait() }()
		pids = append(pids, pid)
	}
	i := 0
	poller.Until(t, "the rejection", func() bool {
		i = 1 - i
		future := systems[i].cfg.Actors.Root.RequestFuture(pids[i], &raft.Propose{}, time.Minute)
		reply, _ := future.Result()
		got, _ := reply.(*raft.Rejected)
		return got.GetCode() == raft.Code_TOO_LARGE && got.Outcome == raft.Outcome_UNKNOWN
	})
}
