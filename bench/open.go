package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

var openJSON = contender{
	name: ownName + "-json", kinds: []kind{inMemory, inProcess, inProcesses, inGroups},
	settings: "raftactor.Open with all defaults; commands and results in JSON",
	start:    encoding[jsonCommand, uint64]{newJSONCommand, applyJSON}.start, host: openOurHost,
}

var openProtobuf = contender{
	name: ownName + "-protobuf", kinds: []kind{inMemory, inProcess, inProcesses},
	settings: "raftactor.Open with all defaults; commands and results in protobuf",
	start: encoding[*wrapperspb.BytesValue, *wrapperspb.UInt64Value]{
		wrapperspb.Bytes, applyProtobuf,
	}.start,
}

// An encoding has the types of a value's commands and results. The state is the tally.
type encoding[C, R any] struct {
	command func([]byte) C
	apply   func(*tally, C) (R, error)
}

// A jsonCommand has the number of a command as fields, and its other bytes in Data.
type jsonCommand struct {
	Proposer, Place uint64
	Data            []byte `json:",omitempty"`
}

func newJSONCommand(command []byte) jsonCommand {
	proposer, place := numberOf(command)
	return jsonCommand{proposer, place, command[commandBytesMin:]}
}

func applyJSON(t *tally, c jsonCommand) (uint64, error) {
	t.count(c.Proposer, c.Place)
	return t.Applied, nil
}

func applyProtobuf(t *tally, c *wrapperspb.BytesValue) (*wrapperspb.UInt64Value, error) {
	t.apply(c.GetValue())
	return wrapperspb.UInt64(t.Applied), nil
}

func (e encoding[C, R]) start(p plan) (replicas []replica, err error) {
	if p.groups > 1 {
		return nil, errNoGroups
	}
	if p.kind == inMemory {
		system, o := newSystem(), raftactor.Options{Logger: newOurLogger(p)}
		values, err := raftactor.OpenLocal(system, ourGroup(0), replicaCount, o, e.apply)
		for i, v := range values {
			replicas = append(replicas, &openReplica[C, R]{e, v, uint64(i) + 1})
		}
		return replicas, err
	}
	for _, number := range p.here {
		v, err := raftactor.Open(newSystem(), ourGroup(0), openOptions(p, number), e.apply)
		if err != nil {
			return nil, errors.Join(err, (&deployment{here: replicas}).stop())
		}
		replicas = append(replicas, &openReplica[C, R]{e, v, number})
	}
	return replicas, nil
}

// openOptions returns the options of a durable member.
func openOptions(p plan, number uint64) raftactor.Options {
	var addresses []string
	for _, m := range p.members {
		addresses = append(addresses, m.address)
	}
	return raftactor.Options{
		ID: number, Dir: p.members[number-1].dir, Founders: founders(addresses), Insecure: true,
		Logger: newOurLogger(p),
	}
}

// founders numbers addresses: "1=a,2=b".
func founders(addresses []string) string {
	var all []string
	for i, address := range addresses {
		all = append(all, fmt.Sprint(i+1, "=", address))
	}
	return strings.Join(all, ",")
}

// An openReplica is a member of raftactor.Open.
type openReplica[C, R any] struct {
	encoding[C, R]
	value  *raftactor.Value[tally, C, R]
	number uint64
}

func (r *openReplica[C, R]) lead(ctx context.Context) error {
	for ctx.Err() == nil {
		if status, err := r.value.Status(ctx); err == nil && status.Role == raft.Status_LEADER {
			return nil
		}
		try, cancel := context.WithTimeout(ctx, 2*time.Second)
		err := r.value.TransferLeadership(try, r.number)
		cancel()
		if err != nil {
			pause(ctx, 10*time.Millisecond)
		}
	}
	return fmt.Errorf("replica %d does not lead: %w", r.number, ctx.Err())
}

func (r *openReplica[C, R]) propose(ctx context.Context, command []byte) error {
	_, err := r.value.Propose(ctx, r.command(command))
	return err
}

func (r *openReplica[C, R]) read(ctx context.Context) error {
	return r.value.Read(ctx, func(*tally) {})
}

// tally is a linearizable read, because a value has no other. Its error fails the check.
func (r *openReplica[C, R]) tally() (now tally) {
	ctx, cancel := context.WithTimeout(context.Background(), askTime/2)
	defer cancel()
	if err := r.value.Read(ctx, func(t *tally) { now = t.clone() }); err != nil {
		now.fault(fmt.Sprint("read the tally: ", err))
	}
	return now
}

func (r *openReplica[C, R]) stop() error {
	ctx, cancel := context.WithTimeout(context.Background(), askTime/2)
	defer cancel()
	return r.value.Close(ctx)
}
