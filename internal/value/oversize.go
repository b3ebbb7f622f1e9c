package value

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/client"
	"example.com/raftactor/internal/value/codec"
	"example.com/raftactor/internal/value/paging"
)

// encodeWithin is EncodeCommand, but gives up at a size that the receiver would certainly reject.
// It asks the receiver only if the encoding exceeds usualBytesMax, because a client may have to
// connect to a member to learn the limit.
func (e *Encoding) encodeWithin(v any, usualBytesMax int, receiver source) ([]byte, error) {
	if e.own != nil {
		data, err := e.EncodeCommand(v)
		if len(data) > usualBytesMax && len(data) > receiver.commandBytesMax() {
			return nil, tooLarge(receiver)
		}
		return data, err
	}
	data, err := e.settings.MarshalCommandWithin(v, usualBytesMax)
	if errors.Is(err, codec.ErrTooLarge) {
		if limit := receiver.commandBytesMax(); limit > usualBytesMax {
			data, err = e.settings.MarshalCommandWithin(v, limit)
		}
	}
	if errors.Is(err, codec.ErrTooLarge) {
		return nil, tooLarge(receiver)
	}
	return data, invalid(err)
}

func tooLarge(receiver source) error {
	limit := "the group's limit"
	if bytes := receiver.groupLimit(); bytes != 0 {
		limit = fmt.Sprintf("the limit of %d bytes", bytes)
	}
	return (&raft.Rejected{
		Code: raft.Code_TOO_LARGE, Outcome: raft.Outcome_NOT_APPLIED,
		Detail: "the encoding exceeds " + limit + ": split the request, or raise " +
			"Limits.CommandBytesMax on all members",
	}).Err()
}

func (l *local) commandBytesMax() int { return l.machine.cfg.CommandBytesMax }

func (l *local) groupLimit() int { return l.machine.cfg.CommandBytesMax }

// commandBytesMax returns the limit of the connections to the members, which may exceed the
// client's, and exceeds the group's.
func (r *remote) commandBytesMax() int { return r.group.RequestBytesMax() }

// The caller of groupLimit may be an actor. It waits at most limitTimeout for a member, and after a
// failure not at all for limitPause.
const limitTimeout, limitPause = 250 * time.Millisecond, 10 * time.Second

// groupLimit asks a member. It remembers no answer, because the limit changes with a deployment.
func (r *remote) groupLimit() int {
	if failed := r.limitFailedAt.Load(); failed != nil && time.Since(*failed) < limitPause {
		return 0
	}
	ctx, cancel := context.WithTimeout(r.group.Running(), limitTimeout)
	defer cancel()
	q := client.Query{Payload: []byte(requestLimit), IsLocal: true}
	answer, err := r.group.Client().SendQuery(ctx, q)
	if err != nil || !paging.IsPage(answer.Data) { // release 0.12 rejects the request
		r.limitFailedAt.Store(new(time.Now()))
		return 0
	}
	limit, _ := binary.Uvarint(paging.DataOf(answer.Data))
	return int(min(limit, math.MaxInt))
}
