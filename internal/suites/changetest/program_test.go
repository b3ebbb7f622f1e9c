package changetest_test

import (
	"context"
	"encoding/json"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/raftactortest"
)

const group = "hall"

// A service hides the types of one version of a program. Commands, results and states are JSON.
type service interface {
	// propose sends a command several times, and returns the last result.
	propose(ctx context.Context, command string, count int) (result string, err error)
	state(ctx context.Context) (string, error)

	Status(ctx context.Context) (*raft.Status, error)
	Snapshot(ctx context.Context) error
	TransferLeadership(ctx context.Context, id uint64) error
	Close(ctx context.Context) error
}

type program = raftactortest.Program[service]

// release returns a program with an Options.Version and an apply function.
func release[S, C, R any](version uint32, apply func(*S, C) (R, error)) program {
	return func(_ context.Context, s *actor.ActorSystem, o raftactor.Options) (service, error) {
		o.Version = version
		v, err := raftactor.Open(s, group, o, apply)
		return value[S, C, R]{v}, err
	}
}

// withLimits returns a program that sets Options.Limits.
func withLimits(p program, limits raft.Limits) program {
	return func(ctx context.Context, s *actor.ActorSystem, o raftactor.Options) (service, error) {
		o.Limits = limits
		return p(ctx, s, o)
	}
}

type value[S, C, R any] struct{ *raftactor.Value[S, C, R] }

func (v value[S, C, R]) propose(ctx context.Context, text string, count int) (string, error) {
	var command C
	if err := json.Unmarshal([]byte(text), &command); err != nil {
		return "", err
	}
	var last *raftactor.Proposal[R]
	for range count {
		last = v.Submit(ctx, command)
	}
	result, err := last.Result()
	if err != nil {
		return "", err
	}
	encoded, err := json.Marshal(result)
	return string(encoded), err
}

func (v value[S, C, R]) state(ctx context.Context) (string, error) {
	var encoded []byte
	var encodingErr error
	if err := v.Read(ctx, func(s *S) { encoded, encodingErr = json.Marshal(s) }); err != nil {
		return "", err
	}
	return string(encoded), encodingErr
}
