package turn

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/lni/dragonboat/v4"

	"example.com/raftactor/bench/internal/subprocess"
	"example.com/raftactor/bench/internal/workload"
)

// An Outcome is how a turn has ended: in the words of its process.
type Outcome struct {
	Measurement workload.Measurement
	Cannot      bool
	Error       string
	IsTimeout   bool
}

// OutcomeOf returns the outcome of a turn with this result.
func OutcomeOf(m workload.Measurement, err error) Outcome {
	switch {
	case errors.Is(err, errCannot):
		return Outcome{Cannot: true}
	case err != nil:
		return Outcome{Error: err.Error(), IsTimeout: isTimeout(err)}
	}
	return Outcome{Measurement: m}
}

// beTurn is what the process of a turn does.
func beTurn() error {
	var s slicer
	return subprocess.Serve(func(ctx context.Context, j workload.Job) (_ Outcome, err error) {
		var m workload.Measurement
		if j.IsSlice {
			m, err = s.take(ctx, j)
		} else {
			m, err = take(ctx, j, os.Stderr)
		}
		return OutcomeOf(m, err), nil
	})
}

// A Runner is the process of a turn. The processes of replicas inherit its standard error: when
// Close returns, they have ended, too, and write no more files.
type Runner struct {
	*subprocess.Pipe
	log subprocess.Tail
}

// StartRunner starts the process of a turn. The caller closes it.
func StartRunner() (r *Runner, err error) {
	r = &Runner{}
	r.Pipe, err = subprocess.Start(turnProcess, &r.log)
	return r, err
}

// Run sends a job to the process, and waits for its outcome.
func (r *Runner) Run(ctx context.Context, j workload.Job) (o Outcome, err error) {
	loads := time.Duration(len(j.Loads())) * (j.WarmUp + j.Duration)
	ctx, cancel := context.WithTimeout(ctx, j.FirstWarmUp+loads+j.TurnLimit+turnTime)
	defer cancel()
	err = r.Ask(ctx, j, &o)
	return o, err
}

// Explain adds the end of the log to a failure.
func (r *Runner) Explain(o Outcome, err error) (Outcome, error) {
	said := r.log.String()
	if err != nil {
		err = fmt.Errorf("%w; its log ends with:\n%s", err, said)
	}
	if o.Error != "" && said != "" {
		o.Error += "; its log ends with:\n" + said
	}
	return o, err
}

// Run has a new process take a turn.
func Run(ctx context.Context, j workload.Job) (Outcome, error) {
	r, err := StartRunner()
	if err != nil {
		return Outcome{}, err
	}
	o, err := r.Run(ctx, j)
	if closed := r.Close(); err != nil {
		err = errors.Join(err, closed)
	}
	return r.Explain(o, err)
}

// turnTime bounds what a turn may take beside the load: contender.StartTime, load.DrainTime,
// checkTime, and stopping.
const turnTime = 7 * time.Minute

func isTimeout(err error) bool {
	return errors.Is(err, dragonboat.ErrTimeout) || errors.Is(err, context.DeadlineExceeded)
}
