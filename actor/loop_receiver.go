package raft

import (
	"time"

	"example.com/raftactor/internal/engine/health"
	"example.com/raftactor/internal/engine/hooks"
	"example.com/raftactor/internal/engine/keeper"
	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/internal/engine/shared/peers"
	"example.com/raftactor/mailbox"
	"example.com/raftactor/node"
)

// peerUnreachable: the transport has lost the connection to a member.
type peerUnreachable struct{ id node.ID }

func (peerUnreachable) IgnoreDeadLetterLogging() {}

// peerSilent: the system of a member has sent nothing for a duration.
type peerSilent struct {
	id       node.ID
	duration time.Duration
}

func (peerSilent) IgnoreDeadLetterLogging() {}

// connectivityChanged: the transport has lost or regained its connection to a process.
type connectivityChanged struct{}

func (connectivityChanged) IgnoreDeadLetterLogging() {}

var _ hooks.Receiver = peerReceiver{}

// A peerReceiver puts the messages from the transport into the mailbox.
type peerReceiver struct {
	mailbox     *mailbox.Mailbox
	unreachable *peers.TransportReports
	keeper      keeper.Keeper // may be nil
	health      *health.Monitor
	hasDisk     bool
}

// HasDisk reports whether the member's log outlives its process.
func (i peerReceiver) HasDisk() bool { return i.hasDisk }

// HadDisk leaves the judgement to the keeper, which knows whether the memory was a choice.
func (i peerReceiver) HadDisk() {
	if i.keeper != nil {
		i.keeper.OnEvent(keeper.HadDisk{})
	}
}

// Deliver puts requests into the request lane, so that they get a reply if it is full.
func (i peerReceiver) Deliver(e *node.PeerEnvelope) {
	for _, f := range e.Forwards {
		i.mailbox.PostUserMessage(f.(*request.Forward))
	}
	if i.keeper != nil && len(e.Messages) > 0 && i.keeper.Ignores(e.Messages[0].Head()) {
		return
	}
	if len(e.Messages) > 0 || e.Chunk != nil || e.Ack != nil || e.Checksum != nil ||
		e.Room != nil || e.Stopped {
		i.mailbox.PostUserMessage(e)
	}
}

// NewForward implements [node.Receiver].
func (i peerReceiver) NewForward(
	encoded []byte, reply func([]byte),
) (node.ForwardedRequest, error) {
	return request.DecodeForward(encoded, reply)
}

// Unreachable implements [node.Receiver].
func (i peerReceiver) Unreachable(id node.ID) {
	if i.unreachable.AddUnreachable(id) {
		i.mailbox.PostUserMessage(peerUnreachable{id: id})
	}
}

// Unsent records a message for which the transport has no room. The transport calls it during Send,
// and the raft actor looks for the record afterwards. In the mailbox, the report could wait behind
// a message that makes the node send further entries, after the gap.
func (i peerReceiver) Unsent(m *node.AppendEntries) { i.unreachable.AddUnsent(m) }

// Silent implements [node.SilenceReceiver]. The report is in the bounded lane of the peer's
// messages, so it overtakes no heartbeat.
func (i peerReceiver) Silent(id node.ID, nanoseconds int64) {
	i.mailbox.PostUserMessage(peerSilent{id, time.Duration(nanoseconds)})
}

// ConnectivityChanged has the member ask its link which members are disconnected.
func (i peerReceiver) ConnectivityChanged() { i.mailbox.PostUserMessage(connectivityChanged{}) }

// TooLarge records an entry for the status.
func (i peerReceiver) TooLarge(m node.Message) {
	if m, ok := m.(*node.AppendEntries); ok && len(m.Entries) > 0 {
		i.unreachable.AddTooLarge(m)
	}
}
