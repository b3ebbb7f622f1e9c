package link

import (
	"io"
	"sync"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/node"
)

// A follower that lacks more than fits in a frame catches up, and gets many requests at once.
func TestLargeEnvelopesAreSplit(t *testing.T) {
	var configs []raft.Config
	systems, clients, pids := startGroup(t, 3, func(cfg *raft.Config) { configs = append(configs, *cfg) })
	status := func(i int) *raft.Status {
		s, err := clients[i].Status(t.Context(), pids[i])
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	leader := int(status(0).Leader) - 1
	i := (leader + 1) % 3
	if err := systems[i].cfg.Actors.Root.StopFuture(pids[i]).Wait(); err != nil {
		t.Fatal(err)
	}
	proposeAll := func(c *raft.Client, count, bytes int) {
		var all sync.WaitGroup
		for range count {
			all.Go(func() {
				if _, err := c.Propose(t.Context(), make([]byte, bytes)); err != nil {
					t.Error(err)
				}
			})
		}
		all.Wait()
	}
	proposeAll(clients[leader], 6, 900<<10)
	pid, err := raft.Spawn(systems[i].cfg.Actors.Root, configs[i], func() raft.Machine { return nothing{} })
	if err != nil {
		t.Fatal(err)
	}
	pids[i] = pid
	defer func() { _ = systems[i].cfg.Actors.Root.StopFuture(pid).Wait() }()
	for status(i).AppliedIndex < status(leader).AppliedIndex {
		if t.Context().Err() != nil {
			t.Fatal("the follower does not catch up")
		}
		time.Sleep(time.Millisecond)
	}
	proposeAll(clients[i], 1000, 10<<10)
}

// Replies only come from the system that has received the request, and not from or to an earlier
// process.
func TestForeignRepliesHaveNoEffect(t *testing.T) {
	a, b, one, two := startPair(t, nil)
	f := newTestForward("hello")
	one.Send(2, b.cfg.Address, &node.PeerEnvelope{Forwards: []node.ForwardedRequest{f}})
	receive(t, "the request", two.envelopes)
	p := a.peer(b.cfg.Address)
	for number := range uint64(100) {
		p.answer(b.cfg.System, &answer{number, []byte("of an earlier process")})
	}
	p.answer("another system", &answer{p.lastForward, []byte("of another system")})
	if len(f.answers) > 0 {
		t.Errorf("got the reply %s", <-f.answers)
	}
	p.answer(b.cfg.System, &answer{p.lastForward, []byte("right")})
	if got := receive(t, "the reply", f.answers); got != "right" {
		t.Errorf("got %q", got)
	}
}

// A peer that has dialed is kept, although no configuration has its address yet.
func TestPeersThatDialAreKept(t *testing.T) {
	a, b := startSystem(t, nil), startSystem(t, nil)
	register(t, b, 2, node.Member{ID: 1, Suffrage: node.Voter, Address: a.cfg.Address})
	for {
		a.mu.RLock()
		p := a.peers[b.cfg.Address]
		a.mu.RUnlock()
		if p != nil {
			a.removeUnused(p)
			if a.peer(b.cfg.Address) != p {
				t.Error("the peer was removed")
			}
			return
		}
		time.Sleep(time.Millisecond)
	}
}

// The transport's lock comes before that of an outbound, so sending must not need it.
func TestTheOrderOfLocks(t *testing.T) {
	a, b := startSystem(t, nil), startSystem(t, nil)
	o := &a.peer(b.cfg.Address).outbound[entriesConn]
	a.mu.Lock() // as in removeUnused, which takes the lock of the outbound next
	defer a.mu.Unlock()
	queued := make(chan bool, 1)
	go func() { queued <- o.send(item{bytes: 1}, true) }()
	if !receive(t, "sending while the transport is locked", queued) {
		t.Error("the item was not queued")
	}
}

// A member has moved, was removed, and is added again at a third address.
func TestAMemberIsAddedElsewhere(t *testing.T) {
	a, _, one, _ := startPair(t, nil)
	moved, added := startSystem(t, nil), startSystem(t, nil)
	itself := node.Member{ID: 1, Suffrage: node.Voter, Address: a.cfg.Address, Incarnation: 11}
	second := register(t, moved, 2, itself)
	h := heartbeat(77, true)
	h.Messages[0].Head().FromIncarnation = 12
	second.Send(1, a.cfg.Address, h)
	receive(t, "the heartbeat from the new address", one.envelopes)
	one.Configure(node.NewConfiguration(itself))
	third := register(t, added, 2)
	one.Configure(node.NewConfiguration(itself,
		node.Member{ID: 2, Suffrage: node.Learner, Address: added.cfg.Address}))
	one.Send(2, added.cfg.Address, heartbeat(1, true))
	receive(t, "the heartbeat at the third address", third.envelopes)
}

func TestWatchingNoMember(t *testing.T) {
	for _, where := range []string{"no member", "no process"} {
		a, b := startSystem(t, nil), startSystem(t, nil)
		if where == "no process" {
			b.proxy.Close()
		}
		got := make(chan any, 100)
		watcher := a.cfg.Actors.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
			switch m := ctx.Message().(type) {
			case *actor.Started:
				ctx.Watch(actor.NewPID(b.cfg.Address, "raft/g/7"))
			case *actor.Terminated, *actor.DeadLetterResponse:
				got <- m
			}
		}))
		if m, isTerminated := receive(t, where, got).(*actor.Terminated); !isTerminated {
			t.Errorf("%s: got %v", where, m)
		}
		if err := a.cfg.Actors.Root.StopFuture(watcher).Wait(); err != nil {
			t.Fatal(err)
		}
		if len(got) > 0 {
			t.Errorf("%s: got another %v", where, <-got)
		}
	}
}

func TestNothingIsSentAfterClose(t *testing.T) {
	a, b, one, two := startPair(t, nil)
	one.Send(2, b.cfg.Address, heartbeat(1, true))
	receive(t, "a heartbeat", two.envelopes)
	a.Close(t.Context())
	f := newTestForward("hello")
	one.Send(2, b.cfg.Address, &node.PeerEnvelope{Forwards: []node.ForwardedRequest{f}})
	if got := receive(t, "the outcome", f.answers); got != "dropped" {
		t.Errorf("got %q", got)
	}
}

// Only actors that have sent something to a system get messages from there.
func TestTags(t *testing.T) {
	a := startSystem(t, nil)
	p, other := a.peer("a:1"), a.peer("b:1")
	tagged := p.tag("actor")
	for name, want := range map[string]string{tagged: "actor", "": "", "actor": "", "x" + tagged: "", other.tag("actor"): ""} {
		if got := p.untag(name); got != want {
			t.Errorf("untag(%q) = %q, want %q", name, got, want)
		}
	}
}

// largeState is a machine with a snapshot of 5 MB.
type largeState struct{ nothing }

func (largeState) Snapshot() (raft.View, error) { return largeState{}, nil }

func (largeState) WriteTo(w io.Writer) (int64, error) {
	n, err := w.Write(make([]byte, 5<<20))
	return int64(n), err
}

func (largeState) Restore(r io.Reader) error {
	_, err := io.Copy(io.Discard, r)
	return err
}

// A member that lacks compacted entries gets a snapshot.
func TestASnapshotIsSent(t *testing.T) {
	var configs []raft.Config
	systems, clients, pids := startGroup(t, 3, func(cfg *raft.Config) {
		cfg.SnapshotEntries, cfg.RetainEntries = 20, 1
		configs = append(configs, *cfg)
	})
	for i := range pids {
		if err := systems[i].cfg.Actors.Root.StopFuture(pids[i]).Wait(); err != nil {
			t.Fatal(err)
		}
	}
	for i := range pids {
		if i == 2 {
			for range 200 {
				propose(t, clients[0])
			}
		}
		pid, err := raft.Spawn(systems[i].cfg.Actors.Root, configs[i], func() raft.Machine { return largeState{} })
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = systems[i].cfg.Actors.Root.StopFuture(pid).Wait() }()
	}
	for {
		s, err := clients[2].Status(t.Context(), pids[2])
		if err != nil {
			t.Fatal(err)
		}
		if s.AppliedIndex > 200 {
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
}
