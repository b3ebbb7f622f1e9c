package ours

import (
	"context"
	"fmt"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/load"
	"example.com/raftactor/bench/internal/tally"
	"example.com/raftactor/bench/internal/workload"
)

// These contenders are values of raftactor.Open, with all defaults unless a comment names one.
var (
	// JSON has commands in JSON, and calls Value.Propose.
	JSON = contender.Contender{
		Name: Name + "-json", Kinds: []workload.Kind{
			workload.InMemory, workload.InProcess,
			workload.InProcesses, workload.InGroups,
		},
		Start: ofTally(tally.NewJSONCommand, applyJSON).start, Host: openHost, Form: tally.FormJSON,
	}
	// sharing differs from JSON only in Options.SharedWorkers.
	sharing = contender.Contender{
		Name: Name + "-shared", Kinds: []workload.Kind{workload.InGroups}, IsVariant: true,
		Form: tally.FormJSON,
		Host: openSharingHost,
	}
	// Protobuf has protobuf messages as commands and results.
	Protobuf = contender.Contender{
		Name: Name + "-protobuf", Kinds: contender.AnyLayout, Form: tally.FormProtobuf,
		Start: ofTally(wrapperspb.Bytes, applyProtobuf).start,
	}
	// Submit keeps all commands in flight from one goroutine, with Value.Submit.
	Submit = contender.Contender{
		Name: Name + "-submit", Kinds: contender.AnyLayout, IsVariant: true, Form: tally.FormJSON,
		Start: contender.WithLeader(JSON.Start,
			func(r *jsonReplica) contender.Replica { return submitter{r} }),
	}
	nested = contender.Contender{
		Name: Name + "-nested", Kinds: contender.AnyLayout, IsVariant: true, Form: tally.FormNested,
		Start: ofTally(tally.NewOrder, func(t *tally.Tally, o tally.Order) (uint64, error) {
			return applyJSON(t, o.Number)
		}).start,
	}
)

// An encoding has the types of a value's state, commands and results.
type encoding[S, C, R any] struct {
	command func([]byte) C
	apply   func(*S, C) (R, error)
	tallyOf func(*S) *tally.Tally
}

// ofTally returns an encoding whose state is only the tally.
func ofTally[C, R any](
	command func([]byte) C, apply func(*tally.Tally, C) (R, error),
) encoding[tally.Tally, C, R] {
	return encoding[tally.Tally, C, R]{
		command, apply,
		func(t *tally.Tally) *tally.Tally { return t },
	}
}

func applyJSON(t *tally.Tally, c tally.JSONCommand) (uint64, error) {
	t.Count(c.Proposer, c.Place)
	return t.Applied, nil
}

func applyProtobuf(t *tally.Tally, c *wrapperspb.BytesValue) (*wrapperspb.UInt64Value, error) {
	t.Apply(c.GetValue())
	return wrapperspb.UInt64(t.Applied), nil
}

func (e encoding[S, C, R]) start(p contender.Plan) (replicas []contender.Replica, err error) {
	if p.Kind == workload.InMemory {
		system, o := NewSystem(), raftactor.Options{Logger: newLogger(p)}
		values, err := raftactor.OpenLocal(system, groupName(0), contender.ReplicaCount, o, e.apply)
		for i, v := range values {
			replicas = append(replicas, &openReplica[S, C, R]{e, system, v, uint64(i) + 1})
		}
		return replicas, err
	}
	return p.StartEach(func(number uint64) (contender.Replica, error) {
		system := NewSystem()
		v, err := raftactor.Open(system, groupName(0), openOptions(p, number), e.apply)
		return &openReplica[S, C, R]{e, system, v, number}, err
	})
}

// openOptions returns the options of a durable member.
func openOptions(p contender.Plan, number uint64) raftactor.Options {
	var addresses []string
	for _, m := range p.Members {
		addresses = append(addresses, m.Address)
	}
	return raftactor.Options{
		ID: number, Dir: p.Members[number-1].Dir, Founders: contender.Founders(addresses),
		Insecure: true,
		Logger:   newLogger(p), Limits: raft.Limits{SnapshotEntries: p.SnapshotEntries},
	}
}

// An openReplica is a member of raftactor.Open.
type openReplica[S, C, R any] struct {
	encoding[S, C, R]
	system *actor.ActorSystem
	value  *raftactor.Value[S, C, R]
	number uint64
}

type jsonReplica = openReplica[tally.Tally, tally.JSONCommand, uint64]

func (r *openReplica[S, C, R]) Lead(ctx context.Context) error {
	return transferHere(ctx, r.value.Status, func(ctx context.Context) error {
		return r.value.TransferLeadership(ctx, r.number)
	})
}

func (r *openReplica[S, C, R]) Propose(ctx context.Context, command []byte) error {
	_, err := r.value.Propose(ctx, r.command(command))
	return err
}

func (r *openReplica[S, C, R]) Read(ctx context.Context) error {
	return r.value.Read(ctx, func(*S) {})
}

// Tally is a linearizable read, because a value has no other. Its error fails the check.
func (r *openReplica[S, C, R]) Tally() (now tally.Tally) {
	ctx, cancel := context.WithTimeout(context.Background(), contender.AskTime/2)
	defer cancel()
	if err := r.value.Read(ctx, func(s *S) { now = r.tallyOf(s).Clone() }); err != nil {
		now.Fail(fmt.Sprint("read the tally: ", err))
	}
	return now
}

func (r *openReplica[S, C, R]) Stop() error {
	ctx, cancel := context.WithTimeout(context.Background(), contender.AskTime/2)
	defer cancel()
	return r.value.Close(ctx)
}

// A submitter is a leader that takes its load from one goroutine, through Value.Submit.
type submitter struct{ *jsonReplica }

// Run waits for the oldest command, and submits the next one of its worker, until the load is over.
func (r submitter) Run(ctx context.Context, l *load.Load) error {
	command := make([]byte, l.PayloadBytes)
	inFlight := make([]*raftactor.Proposal[uint64], len(l.Workers))
	for isOver := false; !isOver; {
		isOver = l.IsOver() // the last pass only waits
		for i, w := range l.Workers {
			if inFlight[i] != nil {
				if _, err := inFlight[i].Result(); err != nil {
					return fmt.Errorf("worker %d, after %d commands: %w", i, w.Acknowledged, err)
				}
				w.Finish(l)
			}
			if !isOver {
				tally.Number(command, w.Proposer, w.Acknowledged+1)
				inFlight[i] = r.value.Submit(ctx, r.command(command))
			}
		}
	}
	return nil
}
