package looptest_test

import (
	"fmt"
	"testing"

	"google.golang.org/protobuf/proto"

	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// forLeader are requests of every kind that a follower forwards, and what the leader replies.
func forLeader(follower node.ID) map[string]struct{ request, reply any } {
	return map[string]struct{ request, reply any }{
		"propose": {&raftpb.Propose{Command: []byte("x"), Tag: 7}, &raftpb.Proposed{}},
		"open":    {&raftpb.OpenSession{Tag: 7}, &raftpb.SessionOpened{}},
		"add": {
			&raftpb.ChangeMembers{Change: raftpb.ChangeMembers_ADD, Id: 7, Tag: 7},
			&raftpb.MembersChanged{},
		},
		"demote": {&raftpb.ChangeMembers{
			Change: raftpb.ChangeMembers_DEMOTE, Id: uint64(follower), Tag: 7,
		}, &raftpb.MembersChanged{}},
		"remove": {&raftpb.ChangeMembers{
			Change: raftpb.ChangeMembers_REMOVE, Id: uint64(follower), Tag: 7,
		}, &raftpb.MembersChanged{}},
		"transfer": {
			&raftpb.TransferLeadership{Target: uint64(follower), Tag: 7},
			&raftpb.LeadershipTransferred{},
		},
		"promote none": {
			&raftpb.ChangeMembers{Change: raftpb.ChangeMembers_PROMOTE, Id: 9, Tag: 7},
			&raftpb.Rejected{},
		},
	}
}

func TestAFollowerForwardsWhatTheLeaderAnswers(t *testing.T) {
	for name := range forLeader(1) {
		for where, fault := range map[string]func(*node.PeerEnvelope) []*node.PeerEnvelope{
			"in one process": nil, "between processes": actortest.ThroughBytes,
		} {
			t.Run(name+" "+where, func(t *testing.T) {
				f, leader := actortest.NewGroup(t)
				f.Network.Fault = fault
				follower := f.Others(leader)[1]
				c := forLeader(follower)[name]
				in := f.Ask(follower, c.request)
				f.Until("a reply", func() bool { return len(in.All()) > 0 })
				f.Pass(3)
				reply := actortest.Only[proto.Message](f, in)
				if got, want := fmt.Sprintf("%T", reply), fmt.Sprintf("%T", c.reply); got != want {
					t.Fatalf("got %s{%v}, want %s", got, reply, want)
				}
				if tag := reply.(interface{ GetTag() uint64 }).GetTag(); tag != 7 {
					t.Errorf("the tag is %d", tag)
				}
			})
		}
	}
}

func TestARequestIsForwardedOnceOnly(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	for _, follower := range f.Others(leader) {
		in := actortest.NewInbox(f.System)
		forward := actortest.NewForward(&raftpb.Propose{Tag: 3}, func(reply proto.Message) {
			in.SendUserMessage(nil, reply)
		})
		f.Network.Arrive(&node.PeerEnvelope{
			Group: "g", From: leader, To: follower, Forwards: []node.ForwardedRequest{forward},
		})
		f.Settle()
		r := f.Rejected(in, raftpb.Code_NOT_LEADER, raftpb.Outcome_NOT_APPLIED)
		if r.Leader != uint64(leader) || r.LeaderPid != nil || r.Tag != 3 {
			t.Errorf("got %v, want the leader's ID, no PID, and the tag", r)
		}
	}
	if n := len(f.Machines[1].All()); n > 0 {
		t.Errorf("%d commands were applied", n)
	}
}

func TestAForwardThatIsDeliveredTwiceIsDoneOnce(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Network.Fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
		return []*node.PeerEnvelope{e, e}
	}
	in := f.Propose(f.Others(leader)[0], "once")
	f.Pass(5)
	actortest.Only[*raftpb.Proposed](f, in)
	if got := f.Machines[leader].All(); len(got) != 1 {
		t.Errorf("applied %v", actortest.Texts(got))
	}
}

// Otherwise it would be applied although its client has gone.
func TestAForwardThatNobodyWaitsForIsNotDone(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	follower := f.Others(leader)[0]
	f.Held[actorname.MemberName("g", leader)] = true
	in := f.Ask(follower, &raftpb.Propose{Command: []byte("late"), TimeoutMs: 100})
	f.Settle() // it waits in the leader's mailbox
	f.Stop(follower)
	f.Rejected(in, raftpb.Code_STOPPED, raftpb.Outcome_UNKNOWN)
	delete(f.Held, actorname.MemberName("g", leader))
	f.Settle()
	f.Apply(leader, "next")
	if got := actortest.Texts(f.Machines[leader].All()); len(got) != 1 {
		t.Errorf("applied %v", got)
	}
}

func TestAForwardThatIsLostIsUnknownAtTheDeadline(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Network.Fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
		copied := *e
		copied.Forwards = nil
		return []*node.PeerEnvelope{&copied}
	}
	in := f.Ask(f.Others(leader)[0], &raftpb.Propose{TimeoutMs: 500})
	f.Pass(9)
	f.NoReply(in)
	f.Pass(3)
	f.Rejected(in, raftpb.Code_DEADLINE, raftpb.Outcome_UNKNOWN)
}

func TestAForwardToALeaderThatIsReportedGoneIsUnknown(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	follower := f.Others(leader)[0]
	f.Network.Fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
		if len(e.Forwards) > 0 {
			f.Network.Lose(e)
			return nil
		}
		return []*node.PeerEnvelope{e}
	}
	in := f.Propose(follower, "lost")
	f.Settle()
	f.Rejected(in, raftpb.Code_UNREACHABLE, raftpb.Outcome_UNKNOWN)
}

func TestAForwardThatTheTransportDropsIsNotApplied(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Network.Fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
		for _, forward := range e.Forwards {
			forward.Drop()
		}
		return nil
	}
	in := f.AskAsClient(f.Others(leader)[0], &raftpb.Propose{})
	f.Settle()
	f.Rejected(in, raftpb.Code_UNREACHABLE, raftpb.Outcome_NOT_APPLIED)
}

func TestALeaderWithAFullMailboxAnswersForwards(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Held[actorname.MemberName("g", leader)] = true
	follower := f.Others(leader)[0]
	requests := defaultsOf(f).RequestsMax
	for range requests {
		f.Ask(leader, &raftpb.Propose{})
	}
	in := f.Propose(follower, "too many")
	f.Settle()
	if r := f.Rejected(in, raftpb.Code_OVERLOADED,
		raftpb.Outcome_NOT_APPLIED); r.RetryAfterMs == 0 {
		t.Errorf("got %v, want a hint when to try again", r)
	}
}

// The copy that finds the mailbox full must not speak for the one that has been taken.
func TestAForwardThatComesAgainToAFullMailboxIsAnsweredTruly(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.Configure = func(c *config.Config) { c.RequestsMax = 1 }
	f.SpawnFounders()
	leader := f.Elect()
	f.Network.Fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
		if len(e.Forwards) == 0 {
			return []*node.PeerEnvelope{e}
		}
		f.Network.Fault = nil
		f.Network.Arrive(e)
		f.Run()
		f.Held[actorname.MemberName("g", leader)] = true
		f.Propose(leader, "another")
		return []*node.PeerEnvelope{e}
	}
	in := f.Propose(f.Others(leader)[0], "once")
	f.Settle()
	f.NoReply(in)
	clear(f.Held)
	f.Pass(5)
	actortest.Only[*raftpb.Proposed](f, in)
	if got := f.Machines[leader].All(); len(got) != 2 {
		t.Errorf("applied %v", actortest.Texts(got))
	}
}

func TestAForwardThatIsDroppedTooLateIsAnsweredTruly(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Network.Fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
		for _, forward := range e.Forwards {
			f.Network.Fault = nil
			f.Network.Arrive(e)
			f.Run()
			forward.Drop()
			return nil
		}
		return []*node.PeerEnvelope{e}
	}
	in := f.Propose(f.Others(leader)[0], "once")
	f.Pass(5)
	actortest.Only[*raftpb.Proposed](f, in)
	if got := f.Machines[leader].All(); len(got) != 1 {
		t.Errorf("applied %v", actortest.Texts(got))
	}
}

func defaultsOf(f *actortest.Fixture) config.Config {
	c := f.Config(1).WithDefaults()
	if c.RequestsMax == 0 {
		c.RequestsMax = 16384
	}
	return c
}

func TestAFollowerThatStopsDoesNotKnowWhatBecameOfItsForwards(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	follower := f.Others(leader)[0]
	f.Held[actorname.MemberName("g", leader)] = true
	in := f.Propose(follower, "forwarded")
	f.Settle()
	f.NoReply(in)
	f.Stop(follower)
	f.Rejected(in, raftpb.Code_STOPPED, raftpb.Outcome_UNKNOWN)
	delete(f.Held, actorname.MemberName("g", leader))
	f.Settle()
	actortest.Only[*raftpb.Rejected](f, in) // and nothing more
}

func TestALeaderThatStopsAnswersForwards(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	follower := f.Others(leader)[0]
	f.Network.Isolate(f.Others(leader)[1], leader) // without a quorum
	f.Network.CutWay(leader, follower)
	in := f.Propose(follower, "never committed")
	f.Settle()
	f.NoReply(in)
	f.Stop(leader)
	f.Rejected(in, raftpb.Code_STOPPED, raftpb.Outcome_UNKNOWN)
}

func TestOnlyWhatTheLeaderDoesCanBeForwarded(t *testing.T) {
	if _, err := request.EncodeForwarded(nil, &raftpb.Query{}); err == nil {
		t.Error("a query can be forwarded")
	}
	encoded, err := request.EncodeForwarded(nil, &raftpb.Propose{Command: []byte("x")})
	if err != nil {
		t.Fatal(err)
	}
	for name, request := range map[string][]byte{"nothing": nil, "rubbish": []byte("rubbish"), "cut off": encoded[:len(encoded)-1]} {
		if _, err := decodeForward(request, func([]byte) {}); err == nil {
			t.Errorf("%s can be forwarded", name)
		}
	}
	f := (&request.Request{Kind: request.Propose}).Forward(nil, nil)
	for _, reply := range []proto.Message{nil, &raftpb.Propose{}, &raftpb.MembersChanged{}} {
		if err := f.Reply(reply); err == nil {
			t.Errorf("%v is taken for a reply", reply)
		}
	}
	for _, reply := range [][]byte{nil, []byte("rubbish")} {
		if err := f.Answer(reply); err == nil {
			t.Errorf("%q is taken for a reply", reply)
		}
	}
}

// A transport may deliver the leader's reply to a forwarded request more than once.
func TestAReplyThatArrivesTwiceIsDeliveredOnce(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Network.Fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
		twice := *e
		twice.Forwards = nil
		for _, origin := range e.Forwards {
			request, err := origin.AppendRequest(nil)
			if err != nil {
				t.Fatal(err)
			}
			there, err := decodeForward(request, func(reply []byte) {
				for range 2 {
					if err := origin.Answer(reply); err != nil {
						t.Error(err)
					}
				}
			})
			if err != nil {
				t.Fatal(err)
			}
			twice.Forwards = append(twice.Forwards, there)
		}
		return []*node.PeerEnvelope{&twice}
	}
	in := f.Propose(f.Others(leader)[0], "x")
	f.Pass(3)
	actortest.Only[*raftpb.Proposed](f, in)
}

// decodeForward decodes a forwarded request, as the leader's receiver does.
var decodeForward = request.DecodeForward
