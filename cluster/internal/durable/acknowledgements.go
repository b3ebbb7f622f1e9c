package durable

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/cluster/internal/durable/store"
	"example.com/raftactor/cluster/internal/durable/wire"
)

// The outcome of a call is stored until the call's deadline (calls.go). With large responses, each
// replica would need their size times the rate of the calls times their timeout. So the reply with
// a large stored response asks for an acknowledgement, which the caller sends when it has stopped
// waiting for replies. The leader then replaces the outcome by an empty one. That still keeps a
// late attempt from running, and no caller waits for the reply to such an attempt.
//
// An acknowledgement is sent once. If it is lost, or the leader has changed, the response stays
// until the deadline, and counts in the memory budget.

// acknowledgementPause is the longest time that an acknowledgement waits for other writes. If each
// had its own command, a caller's next call would have to wait for that command.
const acknowledgementPause = 100 * time.Millisecond

// acknowledgements lists the calls whose responses the leader has yet to drop. The leader's lock
// guards it, and is held in the leader's methods in this file.
type acknowledgements struct {
	calls []store.CallKey
	due   time.Time
}

// acknowledge sends the acknowledgement of a closed call, if its reply has asked for one.
func (c *Call) acknowledge() {
	e := &c.exchange
	if e.acknowledgeTo == "" {
		return
	}
	leader := actor.NewPID(e.acknowledgeTo, serviceName)
	e.service.root.RequestWithCustomSender(leader, &wire.Request{
		Partition: uint32(e.partition),
		Body: &wire.Request_Acknowledgement{
			Acknowledgement: &wire.Call{Id: c.pid.Id, Deadline: c.deadline},
		},
	}, e.routes.sender)
}

func (pl *partitionLeader) onAcknowledgement(c *wire.Call) {
	a := &pl.acknowledgements
	if len(a.calls) == 0 {
		a.due = time.Now().Add(acknowledgementPause)
		pl.pending.Wake()
	}
	a.calls = append(a.calls, store.KeyOf(c))
}

// dropResponses drops the acknowledged responses, if they are due or can share a command with other
// writes. It returns the time after which to call it again.
func (pl *partitionLeader) dropResponses() (pause time.Duration) {
	a, idle := &pl.acknowledgements, pl.service.idle.Stretch(idlePause)
	if len(a.calls) == 0 {
		return idle
	}
	if left := time.Until(a.due); left > 0 && !pl.pending.HasNewWrites() {
		return left
	}
	for _, key := range a.calls {
		pl.pending.DropResponse(key)
	}
	a.calls = nil
	return idle
}
