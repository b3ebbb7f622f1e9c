package raft

import (
	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/actor/internal/apply"
	"example.com/raftactor/actor/internal/belonging"
	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/actor/internal/logread"
	"example.com/raftactor/actor/internal/peers"
	"example.com/raftactor/actor/internal/snapshots"
	"example.com/raftactor/actor/internal/subscribe"
	"example.com/raftactor/internal/contract/childactor"
	"example.com/raftactor/internal/observe/stats"
	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/mailbox"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

func (r *raftActor) mailboxProducer() actor.MailboxProducer {
	options := mailbox.Options{
		Classify:   classify,
		Copy:       func(m any) any { return request.Copy(r.System, m) },
		Overloaded: func(m any) any { return request.RejectUnqueued(&r.Stats, m) },
		DeadLetter: func(system *actor.ActorSystem, self *actor.PID, message any) {
			if f, ok := message.(*request.Forward); ok {
				f.Drop() // the forwarding follower keeps the request for the next leader
				return
			}
			delivery.SendDeadLetter(system, actor.NewPID(delivery.Address(system), self.Id),
				message)
		},
		Reply:         delivery.Send,
		EchoesHeaders: true,
		Dropped:       func(any) { r.Stats.Count(stats.PeerDropped) },
		PeerBytesMax:  r.Config.PeerBytesMax,
		RequestsMax:   r.Config.RequestsMax, RequestBytesMax: r.Config.RequestBytesMax,
	}
	if r.Config.Scheduler != nil { // a test decides when each actor runs
		return r.Config.Scheduler.New(options)
	}
	return mailbox.New(options)
}

// classify returns the mailbox lane for a message, and the size that counts towards the lane's
// limit. A message of an unlisted type counts as a request.
func classify(message any) (lane mailbox.Lane, bytes int) {
	switch m := message.(type) {
	case *node.PeerEnvelope:
		return mailbox.Peer, envelopeBytes(m)
	case peerSilent, belonging.OtherGroupHeard:
		return mailbox.Peer, envelopeBytes(&node.PeerEnvelope{})
	case core.Wakeup, *peers.SyncDone, *childactor.Failed, drainRequested,
		*apply.Started, apply.Progressed, *apply.Found, *apply.EvictionDue, *node.ResultChecksum,
		*logread.Result, *subscribe.LogRequest,
		peerUnreachable, connectivityChanged, *request.Returned, *belonging.PeerStatus:
		return mailbox.Control, 0
	case *request.Request:
		return mailbox.Request, m.Bytes()
	case *request.Forward:
		return mailbox.Request, m.Bytes()
	case *raftpb.Propose:
		return mailbox.Request, request.BytesMin + len(m.GetCommand())
	case *raftpb.Query:
		return mailbox.Request, request.BytesMin + len(m.GetPayload())
	case *raftpb.GrantCredit: // Dispatcher.HandleInline handles it without queueing
		return mailbox.Request, request.BytesMin
	case proto.Message:
		return mailbox.Request, request.BytesMin + proto.Size(m)
	}
	if snapshots.IsReport(message) {
		return mailbox.Control, 0
	}
	return mailbox.Request, request.BytesMin
}

// envelopeBytes returns the approximate size of an envelope in memory.
func envelopeBytes(e *node.PeerEnvelope) int {
	bytes := 128 * (1 + len(e.Messages))
	if e.Chunk != nil {
		bytes += len(e.Chunk.Data)
	}
	for _, m := range e.Messages {
		if m, ok := m.(*node.AppendEntries); ok {
			bytes += node.EntriesBytes(m.Entries)
		}
	}
	return bytes
}
