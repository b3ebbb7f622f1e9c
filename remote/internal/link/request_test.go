package link

import (
	"crypto/x509"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/raftpb"
)

func TestEveryMessageIsClassified(t *testing.T) {
	noRequests := strings.Fields(`Proposed SessionOpened Answer IsReady SubscriptionStarted Applied
		SubscriptionEnded MembersChanged LeadershipTransferred SnapshotTaken SnapshotPart Status
		Latency SavedSnapshot SnapshotTransfer Event Problem MemberInfo Queues Rejected Failure`)
	ofClients := strings.Fields(`Propose OpenSession Query AwaitReady Subscribe GrantCredit
		Unsubscribe GetStatus`)
	all := (&raftpb.Propose{}).ProtoReflect().Descriptor().ParentFile().Messages()
	for i := range all.Len() {
		name, fullName := string(all.Get(i).Name()), string(all.Get(i).FullName())
		_, err := DecodeRequest(fullName, nil)
		if (err != nil) != slices.Contains(noRequests, name) {
			t.Errorf("%s must be either in requests or in noRequests", name)
		}
		message, err := DecodeMessage(fullName, nil)
		if want := !slices.Contains(ofClients, name); err != nil || NeedsMember(message) != want {
			t.Errorf("NeedsMember(%s): got %v, %v, want %v", name, NeedsMember(message), err, want)
		}
	}
}

// A program may let a client's certificate take backups, or administer the groups.
func TestAProposalToAGroupOfGrainsNeedsTheRightsForItsEffect(t *testing.T) {
	system := actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
		return slog.New(slog.DiscardHandler)
	}))
	defer system.Shutdown()
	persystem.SetManaged(system, "grains")
	authorize := func(_ Identity, r Request) error {
		if _, isChange := r.Message.(*raftpb.ChangeMembers); isChange {
			return errors.New("denied")
		}
		return nil
	}
	client := Identity{Certificate: new(x509.Certificate)}
	member := Identity{System: "db1", Certificate: client.Certificate}
	for name, c := range map[string]struct {
		from           Identity
		group, command string
		isAllowed      bool
	}{
		"a client":      {client, "grains", "write", false},
		"its backup":    {client, "grains", "hold 1", true},
		"another group": {client, "bank", "write", true},
		"a member":      {member, "grains", "write", true},
		"a stranger":    {Identity{}, "grains", "write", false},
		"without TLS":   {Identity{}, "grains", "write", true},
	} {
		transport := &Transport{cfg: Config{Actors: system, Authorize: authorize}}
		if name != "without TLS" {
			transport.cfg.Security = struct{ Security }{}
		}
		request := Request{c.group, 1, &raftpb.Propose{Command: []byte(c.command)}}
		if err := transport.authorizeForMember(c.from, request); (err == nil) != c.isAllowed {
			t.Errorf("%s: got %v, want it allowed: %t", name, err, c.isAllowed)
		}
	}
}
