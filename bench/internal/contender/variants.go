package contender

import (
	"context"
	"time"

	"example.com/raftactor/bench/internal/tally"
	"example.com/raftactor/bench/internal/workload"
)

// Follower returns the variant of a library that takes commands in JSON at a follower.
func Follower(library string, start func(Plan) ([]Replica, error)) Contender {
	return Contender{
		Name: library + "-follower", Kinds: []workload.Kind{workload.InProcesses}, IsVariant: true,
		Form: tally.FormJSON, Entry: AtFollower, Start: start,
	}
}

// callTimeout is the timeout of each call of a contender with deadlines.
const callTimeout = 5 * time.Second

// WithDeadlines returns the variant of a library that has commands in JSON, and gives each call a
// context of its own, as a program does that follows the tutorial.
func WithDeadlines(library string, start func(Plan) ([]Replica, error)) Contender {
	return Contender{
		Name: library + "-deadline", Kinds: []workload.Kind{workload.InProcesses}, IsVariant: true,
		Form: tally.FormJSON, HasDeadlines: true,
		Start: WithLeader(start, func(r Replica) Replica { return deadlineReplica{r} }),
	}
}

type deadlineReplica struct{ Replica }

func (r deadlineReplica) Propose(_ context.Context, command []byte) error {
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	return r.Replica.Propose(ctx, command)
}

// WithLeader returns a function that starts replicas, and wraps the one that will lead.
func WithLeader[R Replica](
	start func(Plan) ([]Replica, error), wrap func(R) Replica,
) func(Plan) ([]Replica, error) {
	return func(p Plan) ([]Replica, error) {
		replicas, err := start(p)
		if err == nil && p.Here[0] == 1 {
			replicas[0] = wrap(replicas[0].(R))
		}
		return replicas, err
	}
}
