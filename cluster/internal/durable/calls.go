package durable

import (
	"cmp"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"

	"example.com/raftactor/cluster/internal/durable/store"
	"example.com/raftactor/cluster/internal/durable/wire"
)

// A call has its effect once, because its outcome is stored with that effect, and answers each
// repetition. The row is kept until the call's deadline, after which no attempt runs.
//
// A call that changes nothing needs no row, so a read writes nothing. But another attempt of it
// might find another state, and have an effect. So the outcome of a repeated attempt is always
// stored, and the caller accepts an outcome that was not stored only for its latest attempt.

// A call waits for its turn, or has it.
type call struct {
	*wire.Call
	key    store.CallKey
	header map[string]string
	// by is the latest attempt that has arrived. mustStore: one of them was a repetition.
	by        requester
	mustStore bool
	// origin is the first one that any attempt has specified.
	origin wire.Call_Origin
	// isReleased: it may have its turn although the leader holds calls.
	isReleased bool
	// arrival is the partition's time at the first attempt that this leader has got.
	arrival uint64
	// seemsLate: after its wait, a usual turn of its grain would end too late.
	seemsLate bool
}

// onCall gives a call to its grain. The caller holds mu, as for all methods of this file.
func (pl *partitionLeader) onCall(c *wire.Call, header map[string]string, by requester) {
	key := store.KeyOf(c)
	if known := pl.calls[key]; known != nil {
		if known.mustStore = true; by.attempt > known.by.attempt {
			known.by = by
		}
		known.origin = cmp.Or(known.origin, c.Origin)
		if g := pl.grains[receiverOf(c.Letter)]; g != nil && g.awaitedStart != 0 {
			pl.schedule(g) // the origin may raise its priority
		}
		return
	}
	if outcome := pl.pending.Outcome(key); outcome != nil {
		pl.reply(by, outcome, true)
		return
	}
	waiting := &call{
		Call: c, key: key, header: header, by: by, mustStore: c.IsRepeated, arrival: pl.clock.now(),
		origin: c.Origin,
	}
	if pl.refusesLate(waiting) {
		return
	}
	pl.calls[key] = waiting
	g := pl.grain(receiverOf(c.Letter))
	g.calls = append(g.calls, waiting)
	g.mayHaveMarkedCall = g.mayHaveMarkedCall || waiting.isMarked()
	pl.schedule(g)
}

// refusesLate reports whether the deadline of a call is over, and then refuses it.
func (pl *partitionLeader) refusesLate(c *call) bool {
	if c.Deadline >= pl.clock.now() {
		return false
	}
	delete(pl.calls, c.key)
	pl.refuse(c.by, wire.Reply_EXPIRED)
	return true
}

func (pl *partitionLeader) finishCall(c *call, outcome *wire.Outcome, hasEffect bool) {
	delete(pl.calls, c.key)
	isStored := hasEffect || c.mustStore
	if isStored {
		pl.pending.PutOutcome(c.key, outcome)
	}
	pl.reply(c.by, outcome, isStored)
}

// outcomeOf returns the outcome that has a message of this package as its response.
func outcomeOf(m proto.Message) *wire.Outcome {
	response, err := anypb.New(m)
	if err != nil {
		panic(err)
	}
	return &wire.Outcome{Response: response}
}
