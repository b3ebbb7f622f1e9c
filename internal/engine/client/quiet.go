package client

import (
	"math"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/raftpb"
)

// A client discovers members only while it has requests, so all the hosts that it knows could be
// replaced while it is idle. Asking at intervals would keep an idle group busy. Instead, the client
// stays connected to all voters, and asks the others when it loses one. While a voter is not
// connected, the client asks again, and doubles the pause each time.
//
// The replies only renew the list of members. An idle client must not switch to a different group
// of the same name, because its program may hold an index of the former group.

// voterPauseMin is the first pause before the client asks the voters again.
const voterPauseMin = time.Second

// A voterContact tracks a client's connections to the voters. It belongs to the worker.
type voterContact struct {
	// voters are the voters in other actor systems, according to a status whose commit index was
	// commitIndex.
	voters      []*actor.PID
	commitIndex uint64
	// wasFirstListed is true once a status has listed a member at the address of the first member in
	// the client's configuration.
	wasFirstListed bool
	// connected lists the addresses that have answered since their connection was last lost.
	connected []string
	// timer triggers the next status request to the voters, after pause. It is nil before the first
	// status.
	timer *time.Timer
	pause time.Duration
	// sender receives the voters' replies until unregister is called. Both are set together with
	// timer.
	sender     *actor.PID
	unregister func()
}

// Messages to the worker.
type (
	connectionLost struct{ address string }
	voterPauseOver struct{}
	voterAnswered  struct{ status *raftpb.Status }
)

// keepContact records a status that the worker has accepted, and keeps the client connected to its
// voters. It does nothing if a configured member is in the client's own actor system, because the
// client can always ask that member. It also does nothing with a test's timer, because real time
// would make the run unrepeatable.
func (w *clientWorker) keepContact(from *actor.PID, s *raftpb.Status) {
	c, k := w.client, &w.contact
	if !w.isRealTime || c.isLocal(from) || slices.ContainsFunc(c.members, c.isLocal) {
		return
	}
	if k.timer == nil {
		w.startContact()
	}
	w.recordConnection(from.Address)
	k.commitIndex = s.CommitIndex
	isFirstListed := listsAddress(s, c.members[0].Address)
	k.wasFirstListed = k.wasFirstListed || isFirstListed
	c.table.hasFirstLeft.Store(k.wasFirstListed && !isFirstListed)
	voters := slices.DeleteFunc(c.votersOf(s), c.isLocal)
	if !slices.EqualFunc(voters, k.voters, (*actor.PID).Equal) {
		k.voters = voters
		k.pauseFor(voterPauseMin)
	}
}

func (w *clientWorker) startContact() {
	system, k := w.client.system, &w.contact
	k.sender, k.unregister = async.Callback(func(reply any, _ *actor.PID) {
		if s, ok := reply.(*raftpb.Status); ok {
			w.post(voterAnswered{s})
		}
	}).Register(system, "voters")
	k.timer = time.AfterFunc(voterPauseMin, func() {
		persystem.IdleGate(system).Hold()
		w.post(voterPauseOver{})
	})
	k.pause = voterPauseMin
}

func (w *clientWorker) endContact() {
	if k := &w.contact; k.timer != nil {
		k.timer.Stop()
		k.unregister()
		sharedClientEvents.Of(w.client.system).removeConnections(w, k.connected)
	}
}

func (w *clientWorker) recordConnection(address string) {
	if k := &w.contact; !slices.Contains(k.connected, address) {
		k.connected = append(k.connected, address)
		sharedClientEvents.Of(w.client.system).addConnection(w, address)
	}
}

func (w *clientWorker) onConnectionLost(address string) {
	k := &w.contact
	k.connected = slices.DeleteFunc(k.connected, func(a string) bool { return a == address })
	w.askVoters(address)
	k.pauseFor(voterPauseMin)
}

func (w *clientWorker) onVoterPauseOver() {
	k := &w.contact
	isMissing := func(voter *actor.PID) bool { return !slices.Contains(k.connected, voter.Address) }
	if slices.ContainsFunc(k.voters, isMissing) {
		w.askVoters("")
		k.pauseFor(2 * min(k.pause, math.MaxInt64/2))
	}
}

// askVoters requests the status of each voter, unless it is at the address except.
func (w *clientWorker) askVoters(except string) {
	for _, voter := range w.contact.voters {
		if voter.Address != except {
			async.Post(w.client.system, voter,
				&actor.MessageEnvelope{Message: &raftpb.GetStatus{}, Sender: w.contact.sender})
		}
	}
}

// onVoterAnswered updates the list of voters, unless the status is outdated or from a different
// group. If the client's current member is no longer in the group, it also switches to the sender
// of the status, because the next request might otherwise wait for a timeout.
func (w *clientWorker) onVoterAnswered(s *raftpb.Status) {
	c, k := w.client, &w.contact
	from := memberOf(s, k.voters)
	if from == nil || s.GroupId != c.groupID.Load() {
		return
	}
	if s.CommitIndex < k.commitIndex || len(s.Members) == 0 {
		w.recordConnection(from.Address)
		return
	}
	c.table.setMembers(c.withVoters(s))
	w.keepContact(from, s)
	route := c.route.Load()
	if !route.isLocal && !listsAddress(s, route.pid.Address) && listsAddress(s, from.Address) {
		w.setRoute(from)
	}
}

func listsAddress(s *raftpb.Status, address string) bool {
	isThere := func(m *raftpb.MemberInfo) bool { return m.Address == address }
	return slices.ContainsFunc(s.Members, isThere)
}

func (k *voterContact) pauseFor(pause time.Duration) {
	k.pause = pause
	k.timer.Reset(pause)
}
