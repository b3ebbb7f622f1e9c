package transporttest

import (
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/node"
)

// A Subject is a network without members and without faults.
type Subject struct {
	// Endpoints stand for three processes. They may share a transport that needs no addresses.
	Endpoints [3]Endpoint
}

// An Endpoint is the transport of one process.
type Endpoint struct {
	Transport node.Transport
	// Address is the address of the members at this endpoint, or "" if the transport needs none.
	Address string
	// System runs the raft actors. Default: a new actor system.
	System *actor.ActorSystem
	// Kill closes the endpoint's port and connections, as the end of its process would. Only the
	// last check calls it, and that check is skipped if Kill is nil.
	Kill func()
}

// patience limits each wait of a check.
const patience = time.Minute

// Run runs the checks as subtests of t, one after the other. It calls open for a new network before
// each. open registers the cleanup with [testing.T.Cleanup].
func Run(t *testing.T, open func(t *testing.T) Subject) {
	for _, c := range []struct {
		name  string
		check func(*testing.T, Subject)
	}{
		{"AMemberRegistersOnce", checkRegistration},
		{"EachPartOfAnEnvelopeArrives", checkParts},
		{"GroupsAreSeparate", checkGroups},
		{"MembersShareAnEndpoint", checkSharedEndpoint},
		{"LargeEnvelopesArriveInOrderBeforeStopped", checkOrder},
		{"AReplyNeedsNoAddress", checkReplyWithoutAddress},
		{"AnUnknownMemberIsUnreachable", checkUnknownMember},
		{"NothingArrivesAfterLeave", checkLeave},
		{"FollowersForwardCommandsAndServeReads", checkForwarding},
		{"ANewMemberGetsALargeSnapshotAndLeads", checkMembership},
		{"TheMembersOfAKilledProcessHaveStopped", checkKill},
	} {
		t.Run(c.name, func(t *testing.T) { c.check(t, open(t)) })
	}
}

func must(t *testing.T, operation string, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("%s: %v", operation, err)
	}
}

// await returns the next value of a channel.
func await[T any](t *testing.T, want string, values <-chan T) (v T) {
	t.Helper()
	select {
	case v = <-values:
	case <-time.After(patience):
		t.Fatalf("got nothing within %v, want %s", patience, want)
	}
	return v
}
