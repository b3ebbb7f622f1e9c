package client

import (
	"context"
	"errors"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/contract/spawn"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// choosy is a transport that takes addresses with a port only.
type choosy struct{ node.Transport }

func (choosy) CheckAddress(address string) error {
	if !strings.Contains(address, ":") {
		return errors.New(`it is "` + address + `", and must be HOST:PORT`)
	}
	return nil
}

func TestAddressesThatTheTransportDoesNotTakeAreRefused(t *testing.T) {
	f := actortest.NewScattered(t, 1, 2, 3)
	f.Configure = func(c *config.Config) { c.Transport = choosy{c.Transport} }
	cfg := f.Config(1)
	cfg.Members = []node.Member{
		{ID: 1, Address: actortest.HostOf(1)}, {ID: 2, Address: "two"}, {ID: 3},
	}
	_, err := spawn.RaftActor(f.Home(1).Root, cfg, actortest.NewJournal)
	if err == nil || !strings.Contains(err.Error(), `member 2: it is "two"`) || !strings.Contains(err.Error(), `member 3: it is ""`) {
		t.Errorf("got %v", err)
	}
	f.SpawnFounders()
	leader := f.Elect()
	before := f.Status(leader).LastIndex
	for _, id := range []node.ID{leader, f.Others(leader)[0]} {
		in := f.Ask(id, actortest.AddLearner(7, "seven"))
		f.Settle()
		if r := f.Rejected(in, raftpb.Code_INVALID,
			raftpb.Outcome_NOT_APPLIED); !strings.Contains(r.Detail, `member 7`) ||
			!strings.Contains(r.Detail, `"seven"`) {
			t.Errorf("got %v", r)
		}
	}
	if f.Status(leader).LastIndex != before {
		t.Error("something stands in the log")
	}
	c := awayClient(f, leader)
	doing(f, func() {
		if err := c.AddMember(context.Background(), 7, "seven"); !errors.Is(err,
			raftpb.ErrInvalid) || !errors.Is(err, raftpb.ErrNotApplied) {
			t.Errorf("got %v", err)
		}
		if err := c.AddMember(context.Background(), 7, "seven:7"); err != nil {
			t.Error(err)
		}
	})
}

// A follower that is not to pass a request on says whom to ask, and where.
func TestADirectRequestIsNotPassedOn(t *testing.T) {
	f, leader := actortest.NewScatteredGroup(t)
	follower := f.Others(leader)[0]
	for _, request := range []any{
		&raftpb.Propose{Direct: true, Tag: 7}, &raftpb.OpenSession{Direct: true, Tag: 7},
		&raftpb.TransferLeadership{Target: 1, Direct: true, Tag: 7},
		&raftpb.ChangeMembers{Change: raftpb.ChangeMembers_REMOVE, Id: 9, Direct: true, Tag: 7},
	} {
		in := f.Ask(follower, request)
		f.Settle()
		r := f.Rejected(in, raftpb.Code_NOT_LEADER, raftpb.Outcome_NOT_APPLIED)
		if r.Leader != uint64(leader) || !proto.Equal(r.LeaderPid, f.PIDs[leader]) || r.Tag != 7 {
			t.Errorf("%T: got %v", request, r)
		}
	}
	in := f.Ask(leader, &raftpb.Propose{Direct: true})
	f.Settle()
	actortest.Only[*raftpb.Proposed](f, in)
}

// A leader's PID goes along with a rejection between processes, unless it means nothing there.
func TestTheRejectionOfAForwardedRequestNamesTheLeader(t *testing.T) {
	for name, c := range map[string]struct {
		fixture func(testing.TB, ...node.ID) *actortest.Fixture
		named   bool
	}{
		"between systems with addresses": {actortest.NewScattered, true},
		"without":                        {actortest.NewFixture, false},
	} {
		t.Run(name, func(t *testing.T) {
			f := c.fixture(t, 1, 2, 3)
			f.Network.Fault = actortest.ThroughBytes
			f.SpawnFounders()
			leader := f.Elect()
			follower, other := f.Others(leader)[0], f.Others(leader)[1]
			encoded, err := request.EncodeForwarded(nil, &raftpb.Propose{})
			if err != nil {
				t.Fatal(err)
			}
			box := f.Network.Links[actortest.MemberKey{Group: "g", ID: follower}].Inbox
			var got proto.Message
			there, err := box.NewForward(encoded, func(reply []byte) {
				if got, err = request.DecodeForwarded(reply); err != nil {
					t.Error(err)
				}
			})
			if err != nil {
				t.Fatal(err)
			}
			box.Deliver(&node.PeerEnvelope{Group: "g", From: other, To: follower, Forwards: []node.ForwardedRequest{there}})
			f.Settle()
			r, _ := got.(*raftpb.Rejected)
			if r.GetCode() != raftpb.Code_NOT_LEADER || r.Leader != uint64(leader) ||
				(r.LeaderPid != nil) != c.named {
				t.Fatalf("got %v", r)
			}
			if c.named && !proto.Equal(r.LeaderPid, f.PIDs[leader]) {
				t.Errorf("got %v", r.LeaderPid)
			}
		})
	}
}
