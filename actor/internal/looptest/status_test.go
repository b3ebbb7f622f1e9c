package looptest_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/contract/childactor"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// memberInfo is what a status tells of a member.
func memberInfo(f *actortest.Fixture, s *raftpb.Status, id node.ID) *raftpb.MemberInfo {
	f.Helper()
	for _, m := range s.Members {
		if m.Id == uint64(id) {
			return m
		}
	}
	f.Fatalf("%v does not tell of member %d", s, id)
	return nil
}

// What the transport says counts until the member is heard from again.
// A statusReader is a process that reads a member's status at the moment in which it gets a reply.
type statusReader struct {
	system  *actor.ActorSystem
	pid     *actor.PID
	member  *actor.PID
	replies []any
	read    []*raftpb.Status
}

func newStatusReader(f *actortest.Fixture, member node.ID) *statusReader {
	r := &statusReader{system: f.System, member: f.PIDs[member]}
	r.pid, _ = f.System.ProcessRegistry.Add(r, fmt.Sprint("status-reader-", member))
	return r
}

func (r *statusReader) SendUserMessage(_ *actor.PID, message any) {
	in := actortest.NewInbox(r.system)
	r.system.Root.RequestWithCustomSender(r.member, &raftpb.GetStatus{}, in.PID)
	status, _ := in.All()[0].(*raftpb.Status)
	r.replies, r.read = append(r.replies, message), append(r.read, status)
}
func (*statusReader) SendSystemMessage(*actor.PID, any) {}
func (*statusReader) Stop(*actor.PID)                   {}

func TestStatusIsNotOlderThanAReply(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	target := f.Others(leader)[0]
	transfer := newStatusReader(f, leader)
	f.System.Root.RequestWithCustomSender(f.PIDs[leader],
		&raftpb.TransferLeadership{Target: uint64(target)}, transfer.pid)
	f.Pass(5)
	if len(transfer.read) != 1 {
		t.Fatalf("got %v, want one reply", transfer.replies)
	}
	if s := transfer.read[0]; s.Leader != uint64(target) || s.Role != raftpb.Status_FOLLOWER {
		t.Errorf("after %T the status is that of a %v, led by %d, want a follower led by %d",
			transfer.replies[0], s.Role, s.Leader, target)
	}

	failure := newStatusReader(f, target)
	f.Network.Isolate(target, f.Others(target)...)
	f.System.Root.RequestWithCustomSender(f.PIDs[target], &raftpb.Propose{}, failure.pid)
	f.Run()
	f.System.Root.Send(f.PIDs[target], &childactor.Failed{Err: actortest.ErrTest})
	f.Run()
	if len(failure.read) != 1 || failure.read[0] != nil {
		t.Errorf("after %v the status of a member that has failed is %v, want none", failure.replies, failure.read)
	}
}

func TestStatusTellsWhomTheMemberReaches(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	near, far := f.Others(leader)[0], f.Others(leader)[1]
	follower := f.Network.Links[actortest.MemberKey{Group: "g", ID: near}].Inbox
	check := func(when string, ofLeader, ofFollower raftpb.MemberInfo_Contact) {
		t.Helper()
		s := f.Status(near)
		if got := memberInfo(f, s, near).Contact; got != raftpb.MemberInfo_REACHABLE {
			t.Errorf("%s: it says %v of itself", when, got)
		}
		if got := memberInfo(f, s, leader).Contact; got != ofLeader {
			t.Errorf("%s: it says %v of the leader, want %v", when, got, ofLeader)
		}
		if got := memberInfo(f, s, far).Contact; got != ofFollower {
			t.Errorf("%s: it says %v of a follower, want %v", when, got, ofFollower)
		}
	}
	check("at first", raftpb.MemberInfo_REACHABLE, raftpb.MemberInfo_CONTACT_UNSPECIFIED)
	follower.Unreachable(far)
	follower.Unreachable(leader)
	follower.Unreachable(77)
	f.Network.Isolate(leader, near)
	f.Pass(1)
	check("when the transport has lost them", raftpb.MemberInfo_UNREACHABLE,
		raftpb.MemberInfo_UNREACHABLE)
	f.Network.Heal()
	f.Pass(4)
	check("when the leader is heard from", raftpb.MemberInfo_REACHABLE,
		raftpb.MemberInfo_UNREACHABLE)
}

func TestTheLeadersStatusTellsOfEveryMember(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	leader := spawnSleepless(f)
	actortest.Done[*raftpb.MembersChanged](f, leader, actortest.AddLearner(7, "there"))
	near, far := f.Others(leader)[0], f.Others(leader)[1]
	f.Pass(3)
	before := f.Status(leader)
	f.Network.Isolate(far, leader, near)
	f.Apply(leader, "a", "b", "c")
	f.Pass(7)
	s := f.Status(leader)
	for id, want := range map[node.ID]*raftpb.MemberInfo{
		leader: {Voter: true, MatchIndex: s.LastIndex, Contact: raftpb.MemberInfo_REACHABLE},
		near: {
			Voter: true, MatchIndex: s.LastIndex, State: raftpb.MemberInfo_REPLICATE,
			Contact: raftpb.MemberInfo_REACHABLE,
		},
		far: {
			Voter: true, MatchIndex: before.LastIndex, Lag: 3, State: raftpb.MemberInfo_REPLICATE,
			Contact: raftpb.MemberInfo_REACHABLE, // it is not silent for an election timeout yet
		},
		7: {
			Lag: s.LastIndex, State: raftpb.MemberInfo_PROBE,
			Contact: raftpb.MemberInfo_UNREACHABLE,
		},
	} {
		got := memberInfo(f, s, id)
		silent := got.LastContactMs / actortest.Step.Milliseconds()
		if (id == far || id == 7) != (silent >= 7) || (id == leader) != (got.LastContactMs == 0 && got.State == 0) {
			t.Errorf("member %d was last heard from %d ticks ago", id, silent)
		}
		want.Id, want.Address, want.LastContactMs = uint64(id), got.Address, got.LastContactMs
		if id != 7 { // which is unknown to the leader
			want.Incarnation = uint64(1000 + id)
		}
		want.InflightMessages, want.InflightBytes = got.InflightMessages, got.InflightBytes
		if !proto.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
	for _, m := range f.Status(near).Members {
		if m.MatchIndex != 0 || m.Lag != 0 || m.State != 0 || m.LastContactMs != 0 {
			t.Errorf("a follower says %v", m)
		}
	}
	if got := memberInfo(f, f.Status(near), 7); got.Voter || got.Address != "there" {
		t.Errorf("a follower says %v of the learner", got)
	}
}

func TestAFormerLeaderTellsNothingOfTheOthers(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	next := f.Others(leader)[0]
	actortest.Done[*raftpb.LeadershipTransferred](f, leader,
		&raftpb.TransferLeadership{Target: uint64(next)})
	f.Pass(3)
	if m := memberInfo(f, f.Status(leader), next); m.State != 0 || m.MatchIndex != 0 {
		t.Errorf("got %v", m)
	}
	if m := memberInfo(f, f.Status(next), leader); m.State != raftpb.MemberInfo_REPLICATE {
		t.Errorf("the new leader says %v", m)
	}
}

func TestStatusTellsWhatIsOnItsWay(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Network.Fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
		if e.From != leader {
			return nil
		}
		return []*node.PeerEnvelope{e}
	}
	f.Propose(leader, "0123456789")
	f.Settle()
	f.Pass(1)
	s := f.Status(leader)
	if s.Queues.UncommittedBytes < 10 || s.Queues.Pending != 1 {
		t.Errorf("got %v", s.Queues)
	}
	for _, id := range f.Others(leader) {
		if m := memberInfo(f, s, id); m.InflightMessages != 1 || m.InflightBytes < 10 ||
			m.Lag != 1 {
			t.Errorf("got %v", m)
		}
	}
}

func TestUnappliedBytesMaxLimitsTheBytesInFlightOnlyInAManagedGroup(t *testing.T) {
	const commands, commandBytes = 16, 512 << 10
	for _, isManaged := range []bool{false, true} {
		f := actortest.NewFixture(t, 1, 2, 3)
		f.Configure = func(c *config.Config) { c.UnappliedBytesMax = 8 << 20 }
		if isManaged {
			persystem.SetManaged(f.System, "g")
		}
		f.SpawnFounders()
		leader := f.Elect()
		f.Network.Fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
			if e.From != leader {
				return nil
			}
			return []*node.PeerEnvelope{e}
		}
		for range commands {
			f.Propose(leader, strings.Repeat("x", commandBytes))
		}
		f.Settle()
		f.Pass(1)
		got := memberInfo(f, f.Status(leader), f.Others(leader)[0]).InflightBytes
		if got == 0 || (got < commands*commandBytes/2) != isManaged {
			t.Errorf("got %d bytes in flight (managed: %t)", got, isManaged)
		}
	}
}

func TestStatusTellsWhomLeadershipIsHandedTo(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	target := f.Others(leader)[0]
	f.Network.Isolate(target, 1, 2, 3)
	f.Ask(leader, &raftpb.TransferLeadership{Target: uint64(target)})
	f.Settle()
	f.Pass(1)
	if s := f.Status(leader); s.TransferTarget != uint64(target) {
		t.Errorf("got %d, want %d", s.TransferTarget, target)
	}
	f.Pass(30)
	if s := f.Status(leader); s.TransferTarget != 0 {
		t.Errorf("got %d behind the deadline", s.TransferTarget)
	}
}

// A machine that hangs does not prevent a status.
func TestStatusTellsWhatTheMachineHasApplied(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	leader := spawnSleepless(f)
	before := f.Status(leader)
	if before.AppliedIndex != before.CommitIndex || before.Queues.UnappliedBytes != 0 || before.MachineStalledMs != 0 {
		t.Fatalf("got %v", before)
	}
	f.Hold(leader, "/applier")
	f.Propose(leader, "0123456789")
	f.Settle()
	f.Pass(20)
	s := f.Status(leader)
	if s.AppliedIndex != before.AppliedIndex || s.CommitIndex != before.CommitIndex+1 {
		t.Errorf("applied %d of %d, want %d", s.AppliedIndex, s.CommitIndex, before.AppliedIndex)
	}
	if s.Queues.UnappliedBytes < 10 || s.Queues.Pending != 1 {
		t.Errorf("got %v", s.Queues)
	}
	if s.MachineStalledMs != 20*actortest.Step.Milliseconds() {
		t.Errorf("stalled for %d ms", s.MachineStalledMs)
	}
	clear(f.Held)
	f.Settle()
	if s := f.Status(leader); s.AppliedIndex != s.CommitIndex || s.Queues.UnappliedBytes != 0 {
		t.Errorf("got %v", s)
	}
	f.Pass(1)
	if s := f.Status(leader); s.MachineStalledMs != 0 || s.Queues.Pending != 0 {
		t.Errorf("got %v", s)
	}
}

// A machine that gets on is slow, and not stalled, however much waits for it.
func TestASlowMachineIsNotStalled(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	spawnSleepless(f)
	f.Hold(1, "/applier")
	for range 10 {
		f.Propose(1, "a")
		f.Settle()
	}
	f.Pass(3)
	if s := f.Status(1); s.MachineStalledMs != 3*actortest.Step.Milliseconds() {
		t.Fatalf("stalled for %d ms: this proves nothing", s.MachineStalledMs)
	}
	for range 5 {
		f.Scheduler.Step(slices.IndexFunc(f.Scheduler.Runnable(), func(pid *actor.PID) bool {
			return pid.Id == actorname.MemberName("g", 1)+"/applier"
		}))
		f.Pass(1)
		if s := f.Status(1); s.MachineStalledMs > actortest.Step.Milliseconds() ||
			s.AppliedIndex == s.CommitIndex {
			t.Errorf("stalled for %d ms, at %d of %d", s.MachineStalledMs, s.AppliedIndex, s.CommitIndex)
		}
	}
}

// A new leader does not wait for a tick before it tells of the others.
func TestANewLeaderTellsOfTheOthersAtOnce(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.SpawnFounders()
	for f.Leader() == 0 {
		f.Pass(1)
	}
	for _, m := range f.Status(f.Leader()).Members {
		if m.Id != uint64(f.Leader()) && m.State == raftpb.MemberInfo_STATE_UNSPECIFIED {
			t.Errorf("there is no reply to %v", m)
		}
	}
}

func TestStatusTellsOfARestoredMachine(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Apply(leader, "a", "b")
	taken := actortest.Done[*raftpb.SnapshotTaken](f, leader, &raftpb.TakeSnapshot{})
	f.Stop(leader)
	f.Spawn(leader, &actortest.Journal{})
	if s := f.Status(leader); s.AppliedIndex < taken.Index || s.SnapshotIndex != taken.Index {
		t.Errorf("got %v, want at least %d to be applied", s, taken.Index)
	}
}

// A raft actor that hangs does not prevent a status, which shows its queues.
func TestStatusNeedsNoTurn(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.Configure = func(c *config.Config) { c.RequestsMax, c.PeerBytesMax = 3, 1000 }
	f.SpawnFounders()
	leader := f.Elect()
	before := f.Status(leader)
	f.Hold(leader, "")
	for range 5 {
		f.Propose(leader, "0123456789")
	}
	f.Pass(40)
	s := f.Status(leader)
	if s.StalledMs != 40*actortest.Step.Milliseconds() || before.StalledMs != 0 {
		t.Errorf("stalled for %d ms, and %d before", s.StalledMs, before.StalledMs)
	}
	q := s.Queues
	if q.Requests != 3 || q.RequestBytes < 30 || q.RequestsRejected != 2 {
		t.Errorf("%d requests of %d bytes wait, %d were refused", q.Requests, q.RequestBytes, q.RequestsRejected)
	}
	if q.PeerMessages == 0 || q.PeerBytes == 0 || q.PeerBytes > 1000 || q.PeerDropped == 0 {
		t.Errorf("%d messages of %d bytes wait, %d were dropped", q.PeerMessages, q.PeerBytes, q.PeerDropped)
	}
	clear(f.Held)
	f.Settle()
	if s := f.Status(leader); s.StalledMs != 0 || s.Queues.Requests != 0 ||
		s.Queues.PeerMessages != 0 {
		t.Errorf("got %v", s)
	}
}

func TestEveryRefusalForLackOfRoomIsCounted(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.Configure = func(c *config.Config) { c.PendingMax = 2 }
	f.SpawnFounders()
	f.Elect()
	f.Hold(1, "/applier")
	for range 5 {
		f.Propose(1, "a")
	}
	f.Settle()
	if s := f.Status(1); s.Queues.RequestsRejected != 3 {
		t.Errorf("%d refused, want 3", s.Queues.RequestsRejected)
	}
}

func TestStatusCountsSubscribers(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	one, two := f.Ask(leader, &raftpb.Subscribe{}), f.Ask(leader, &raftpb.Subscribe{})
	f.Settle()
	if s := f.Status(leader); s.Subscribers != 2 {
		t.Errorf("got %d", s.Subscribers)
	}
	f.Ask(leader, &raftpb.Unsubscribe{Subscriber: one.PID})
	f.Ask(leader, &raftpb.Unsubscribe{Subscriber: two.PID})
	f.Settle()
	if s := f.Status(leader); s.Subscribers != 0 {
		t.Errorf("got %d", s.Subscribers)
	}
}

func TestStatusHasTheTagOfItsRequest(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	in := f.Ask(leader, &raftpb.GetStatus{Tag: 7})
	if s := actortest.Only[*raftpb.Status](f, in); s.Tag != 7 {
		t.Errorf("got %d", s.Tag)
	}
	f.Hold(leader, "/applier") // so that it goes on stopping
	f.System.Root.Stop(f.PIDs[leader])
	f.Run()
	r := f.Rejected(f.Ask(leader, &raftpb.GetStatus{Tag: 8}), raftpb.Code_STOPPED,
		raftpb.Outcome_NOT_APPLIED)
	if r.Tag != 8 {
		t.Errorf("got %d", r.Tag)
	}
}
