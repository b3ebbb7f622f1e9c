package raft

import (
	"fmt"
	"testing"

	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/mailbox"
	"example.com/raftactor/raftpb"
)

// The limits that these tests expect. The subjects of the raft actor do not export them.
const (
	adminMax        = 1024
	compactMin      = 1024
	syncsMax        = 256
	heldMessagesMax = 1024
)

// Requests whose time is up take room as long as the machine has not got to them: otherwise a machine that hangs would
// be given more and more.
func TestWhatWaitsForTheMachineTakesRoomAlsoWhenItsTimeIsUp(t *testing.T) {
	for name, request := range map[string]any{
		"proposals":            &raftpb.Propose{TimeoutMs: 200},
		"linearizable queries": &raftpb.Query{TimeoutMs: 200},
		"local queries": &raftpb.Query{
			Consistency: raftpb.Consistency_LOCAL, TimeoutMs: 200,
		},
	} {
		t.Run(name, func(t *testing.T) {
			const pendingMax = 20
			f, _, members := spawnMembers(t, func(c *config.Config) {
				c.PendingMax = pendingMax
			}, 1)
			f.Held[actorname.MemberName("g", 1)+"/applier"] = true
			outcomes := map[raftpb.Code]int{}
			for range 50 {
				for range 10 {
					in := f.Ask(1, request)
					defer func() {
						if r := actortest.Only[*raftpb.Rejected](f,
							in); r.Code == raftpb.Code_OVERLOADED ||
							r.Code == raftpb.Code_DEADLINE {
							outcomes[r.Code]++
						}
					}()
				}
				f.Pass(1)
				if got, _ := members[1].requests.Pending(); got > pendingMax {
					t.Fatalf("%d calls are pending, want at most %d", got, pendingMax)
				}
			}
			clear(f.Held)
			f.Settle()
			if got, bytes := members[1].requests.Pending(); got != 0 || bytes != 0 {
				t.Errorf("%d requests of %d bytes are pending although all are answered", got, bytes)
			}
			f.Pass(2)
			f.Apply(1, "there is room again")
		})
	}
}

func TestRequestsUnderWayAreBoundedInBytes(t *testing.T) {
	const limit = 10_000
	f, leader, members := spawnMembers(t, func(c *config.Config) {
		c.PendingBytesMax = limit
	}, 1, 2, 3)
	follower := f.Others(leader)[0]
	f.Network.Isolate(leader, f.Others(leader)...)
	payload := make([]byte, 900)
	for name, ask := range map[string]func() *actortest.Inbox{
		"proposals of the leader": func() *actortest.Inbox {
			return f.Ask(leader, &raftpb.Propose{Command: payload})
		},
		"queries of the leader": func() *actortest.Inbox {
			return f.Ask(leader, &raftpb.Query{Payload: payload})
		},
		"forwarded proposals": func() *actortest.Inbox {
			return f.Ask(follower, &raftpb.Propose{Command: payload})
		},
		"queries of a follower": func() *actortest.Inbox {
			return f.Ask(follower, &raftpb.Query{Payload: payload})
		},
	} {
		var asked []*actortest.Inbox
		for range 20 {
			asked = append(asked, ask())
		}
		f.Settle()
		refused := 0
		for _, in := range asked {
			if len(in.All()) > 0 {
				f.Rejected(in, raftpb.Code_OVERLOADED, raftpb.Outcome_NOT_APPLIED)
				refused++
			}
		}
		if refused < 10 {
			t.Errorf("%s: %d of 20 are turned down", name, refused)
		}
	}
	for id, r := range members {
		if _, got := r.requests.Pending(); got > limit {
			t.Errorf("%d bytes are pending at member %d", got, id)
		}
	}
	f.Network.Heal()
	f.Pass(150) // their time is up
	f.Elect()
	// alone it is taken, whatever its size
	actortest.Done[*raftpb.Answer](f, f.Leader(), &raftpb.Query{Payload: make([]byte, 2*limit)})
}

// Also a member that is overloaded can be told what it is to do, but not without end.
func TestWhatRunsTheGroupHasRoomOfItsOwn(t *testing.T) {
	f, leader, members := spawnMembers(t, func(c *config.Config) { c.PendingMax = 1 }, 1, 2, 3)
	// the group commits, and nothing is applied here
	f.Held[actorname.MemberName("g", leader)+"/applier"] = true
	f.Propose(leader, "all that may be pending")
	refused := f.Propose(leader, "one too many")
	f.Settle()
	f.Rejected(refused, raftpb.Code_OVERLOADED, raftpb.Outcome_NOT_APPLIED)
	var changes []*actortest.Inbox
	for range adminMax + 50 {
		// accepted where it stands
		changes = append(changes, f.Ask(leader, actortest.AddLearner(7, "there")))
		if len(changes) == 1 {
			f.Pass(3)
		}
	}
	f.Settle()
	for i, in := range changes {
		if i < adminMax {
			f.NoReply(in)
		} else {
			f.Rejected(in, raftpb.Code_OVERLOADED, raftpb.Outcome_NOT_APPLIED)
		}
	}
	if got := pendingAdministration(members[leader]); got != adminMax {
		t.Errorf("%d are pending, want %d", got, adminMax)
	}
	clear(f.Held)
	f.Pass(3)
	for _, in := range changes[:adminMax] {
		actortest.Only[*raftpb.MembersChanged](f, in)
	}
	if got := pendingAdministration(members[leader]); got != 0 {
		t.Errorf("%d are pending although all are answered", got)
	}
	actortest.Done[*raftpb.LeadershipTransferred](f, f.Leader(),
		&raftpb.TransferLeadership{Target: uint64(f.Others(f.Leader())[0])})
}

// A follower whose messages do not arrive asks its leader for indices that never come.
func TestQueriesWithoutAnIndexAreForgottenWhenTheirTimeIsUp(t *testing.T) {
	f, leader, members := spawnMembers(t, func(*config.Config) {}, 1, 2, 3)
	follower := f.Others(leader)[0]
	f.Network.CutWay(follower, leader)
	for range 100 {
		f.Ask(follower, &raftpb.Query{TimeoutMs: 200})
		f.Pass(1)
	}
	r := members[follower]
	waiting, batches := 0, private(r.requests, "queries", "waiting")
	for _, batch := range batches.Seq2() {
		waiting += batch.FieldByName("requests").Len()
	}
	pending, _ := r.requests.Pending()
	if waiting > 10 || batches.Len() > 10 || pending > 10 {
		t.Errorf("%d queries wait in %d batches, %d are pending", waiting, batches.Len(), pending)
	}
}

// A sender that gives up, and one whose time is up, makes room at the applier, too, if that is not stuck.
func TestQueriesForAnIndexThatDoesNotComeMakeRoom(t *testing.T) {
	f, _, members := spawnMembers(t, func(c *config.Config) { c.PendingMax = 40 }, 1)
	for range 20 {
		for range 10 {
			f.Ask(1, &raftpb.Query{
				Consistency: raftpb.Consistency_LOCAL, MinIndex: 1 << 20, TimeoutMs: 100,
			})
		}
		f.Pass(5)
	}
	if got, _ := members[1].requests.Pending(); got > 20 {
		t.Errorf("%d calls are pending, of which the time of most is up", got)
	}
}

func TestFewMessagesWaitForADiskThatHangs(t *testing.T) {
	f, leader, members := spawnMembers(t, func(*config.Config) {}, 1, 2, 3)
	hangs := f.Others(leader)[0]
	f.Store(hangs).Slow = true
	for i := range 20 {
		f.Apply(leader, fmt.Sprint(i))
	}
	f.Pass(3000) // the leader repeats its question whether the entries have arrived
	if got := private(members[hangs].syncs, "messages").Len(); got != heldMessagesMax {
		t.Errorf("%d messages wait, want %d", got, heldMessagesMax)
	}
	f.Store(hangs).Slow = false
	f.Store(hangs).Complete(1000)
	f.Pass(5)
	f.Agree(1, 2, 3)
}

func TestSyncsUnderWayAreBounded(t *testing.T) {
	f, leader, _ := spawnMembers(t, func(*config.Config) {}, 1)
	f.Store(leader).Slow = true
	var asked []*actortest.Inbox
	for i := range syncsMax + 100 {
		asked = append(asked, f.Propose(leader, fmt.Sprint(i)))
		f.Settle()
	}
	if got := f.Store(leader).Waiting(); got != syncsMax {
		t.Fatalf("%d syncs are under way, want %d", got, syncsMax)
	}
	f.Store(leader).Complete(1)
	f.Settle()
	actortest.Only[*raftpb.Proposed](f, asked[0])
	if got := f.Store(leader).Waiting(); got != syncsMax {
		t.Errorf("%d syncs are under way, want %d: the one that is done lets one for all the others begin", got, syncsMax)
	}
	f.Store(leader).Complete(syncsMax)
	f.Settle()
	for _, in := range asked {
		actortest.Only[*raftpb.Proposed](f, in)
	}
}

func TestAMemberIsToldOnceThatAPeerCannotBeReached(t *testing.T) {
	f, leader, members := spawnMembers(t, func(*config.Config) {}, 1, 2, 3)
	inbox, box := f.Network.Links[actortest.MemberKey{Group: "g", ID: leader}].Inbox,
		members[leader].Mailbox
	for range 1000 {
		inbox.Unreachable(2)
		inbox.Unreachable(3)
	}
	if got := box.Stats().Control.Waiting; got != 2 {
		t.Errorf("%d messages wait, want one for each peer", got)
	}
	f.Settle()
	inbox.Unreachable(2)
	if got := box.Stats().Control.Waiting; got != 1 {
		t.Errorf("%d messages wait, want one: it is news again", got)
	}
}

// Messages of any kind count with what they carry.
func TestTheSizeOfARequestIsKnown(t *testing.T) {
	large := make([]byte, 1000)
	for name, request := range map[string]any{
		"Propose": &raftpb.Propose{Command: large}, "Query": &raftpb.Query{Payload: large},
		"ChangeMembers": actortest.AddLearner(4, string(large)),
		"call":          &request.Request{Payload: large},
		"Forward":       actortest.NewForward(&raftpb.Propose{Command: large}, nil),
		"unknown":       &raftpb.Proposed{Result: large},
	} {
		if lane, bytes := classify(request); lane != mailbox.Request || bytes < 1000 {
			t.Errorf("%s is %d bytes in the lane %v, want more than 1000", name, bytes, lane)
		}
	}
}

func pendingAdministration(r *raftActor) int64 {
	usage := private(r.requests, "admitted", "usage").Index(int(request.Administration))
	return (*request.Usage)(usage.Addr().UnsafePointer()).Requests.Load()
}
