package link

import (
	"context"
	"crypto/tls"
	"errors"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/raftpb"
)

// A member's PID may have the address of a port that only Proto.Actor's remoting serves. If this
// system has remoting, too, the messages still arrive. Without TLS, remoting carries them. With
// TLS, remoting must not carry them, so it is used only to ask the member for the address of its
// raftactor port.

var errRemoting = errors.New("this is a port of Proto.Actor's remoting: use the address that the " +
	"member has in its group, or start remoting in this system; raftctl cannot reach members " +
	"of raft.Spawn over remote/remoting")

// remotingInterval is how long messages are relayed through remoting before the link dials the port
// again.
const remotingInterval = 10 * time.Second

// checkNotRemoting returns errRemoting if the other side's first bytes are an HTTP/2 SETTINGS
// frame, as a gRPC server sends it.
func (c *conn) checkNotRemoting() error {
	const settingsFrame = 4 // the type, after three bytes of length
	start, err := c.frames.in.Peek(prefixBytes)
	if err == nil && start[0] == 0 && start[1] == 0 && start[3] == settingsFrame {
		return errRemoting
	}
	return err
}

// HasRemoting reports whether Proto.Actor's remoting has started in the actor system.
func (t *Transport) HasRemoting() bool {
	_, exists := t.router.remoting(actor.NewPID(t.cfg.Address, ""))
	return exists
}

// relayByRemoting passes the messages of the queue to remoting for a while, if the attempt to
// connect has failed because the port belongs to remoting. It reports whether it has done so.
func (o *outbound) relayByRemoting(failure error) bool {
	p, t := o.peer, o.peer.t
	if o.kind != clientConn || t.cfg.Security != nil || !errors.Is(failure, errRemoting) {
		return false
	}
	process, exists := t.router.remoting(actor.NewPID(p.address, ""))
	if !exists {
		return false
	}
	o.hasRelayed = true
	ctx, cancel := context.WithTimeout(t.ctx, remotingInterval)
	defer cancel()
	for isLast := false; !isLast; {
		isLast = ctx.Err() != nil
		for _, i := range o.queue.drain(false) {
			p.sendBy(process, i.message)
		}
		select {
		case <-o.queue.wake:
		case <-ctx.Done():
		}
	}
	return true
}

// sendBy sends a message through a different process, which also takes over its watch or
// subscription.
func (p *peer) sendBy(process actor.Process, m *actorMessage) {
	to := actor.NewPID(p.address, m.to)
	if m.kind == userMessage {
		p.takeReceivers(m.from, m.requestID)
		if m.posted != nil {
			delivery.SendRequest(p.t.cfg.Actors, to, process, p.t.track(to, m.posted))
		}
		return
	}
	p.removeWatch(watch{m.from, m.to})
	process.SendSystemMessage(to, m.posted)
}

// track returns a request whose sender gets a reply if remoting cannot deliver it.
func (t *Transport) track(to *actor.PID, posted any) *delivery.Tracked {
	_, request, sender := actor.UnwrapEnvelope(posted)
	headers, tag := delivery.HeadersOf(posted), uint64(0)
	if tagged, ok := request.(interface{ GetTag() uint64 }); ok {
		tag = tagged.GetTag()
	}
	return &delivery.Tracked{
		Message: posted,
		OnUnreachable: func() {
			if sender == nil {
				delivery.SendDeadLetter(t.cfg.Actors, to, posted)
			} else {
				t.cfg.Send(sender, &actor.DeadLetterResponse{Target: to})
			}
		},
		OnTooLarge: func(reason string, wasSent bool) {
			rejected := &raftpb.Rejected{
				Code: raftpb.Code_TOO_LARGE, Outcome: raftpb.Outcome_NOT_APPLIED, Tag: tag,
				Detail: "the request is too large: " + reason,
			}
			if wasSent {
				rejected.Outcome = raftpb.Outcome_UNKNOWN
			}
			delivery.Send(t.cfg.Actors, sender, delivery.WithHeaders(rejected, headers))
		},
	}
}

// locate asks a member through remoting for the address of its raftactor port, if an attempt with
// TLS has failed because the dialed port belongs to remoting. Otherwise it returns "". The
// certificate at the returned address is checked as usual.
func (o *outbound) locate(failure error) string {
	t, first := o.peer.t, o.queue.first().message
	isOtherServer := errors.Is(failure, errRemoting) ||
		errors.As(failure, new(tls.RecordHeaderError))
	if t.cfg.Security == nil || first == nil || !isOtherServer {
		return ""
	}
	member := actor.NewPID(o.peer.address, strings.TrimSuffix(first.to, HubSuffix))
	process, exists := t.router.remoting(member)
	if !exists {
		return ""
	}
	future := actor.NewFuture(t.cfg.Actors, o.peer.t.HandshakeTimeout())
	process.SendUserMessage(member,
		&actor.MessageEnvelope{Message: &raftpb.GetStatus{}, Sender: future.PID()})
	reply, _ := future.Result()
	if denial, ok := reply.(*raftpb.Rejected); ok && denial.Code == raftpb.Code_DENIED {
		return denial.LeaderPid.GetAddress()
	}
	answer, _ := reply.(*raftpb.Status)
	return answer.GetAddress()
}
