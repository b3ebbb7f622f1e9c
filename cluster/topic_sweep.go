package raftcluster

import (
	"context"
	"slices"
	"sync"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/roster"
	"example.com/raftactor/cluster/internal/routing"
	"example.com/raftactor/cluster/internal/topics"
)

const (
	// sweepPause is the time between two sweeps.
	sweepPause = time.Minute
	// subscriberSilenceMax is the time after which the process of a subscribed actor counts as gone
	// for good. A client has no lease, so only its silence shows its end.
	subscriberSilenceMax = 10 * time.Minute
)

// A sweeper removes the subscriptions of actors that have ended, even from topics that never
// publish again. It runs in each member, and acts only while that member leads. Its commands are
// safe even if the member has lost the leadership meanwhile.
type sweeper struct {
	*Provider
	// silent measures for how long each address has answered no roll call. It is owned by run.
	silent clock.Stopwatch[string]
}

func (s *sweeper) run(ctx context.Context) {
	for clock.Wait(ctx, sweepPause, nil) {
		status, err := s.group().Status(ctx)
		if err != nil || status.Role != raft.Status_LEADER || s.reach.IsCutOff() {
			s.silent = nil
			continue
		}
		s.sweep(ctx)
	}
}

// sweep visits the subscriptions in batches, because the member applies no command during a read.
func (s *sweeper) sweep(ctx context.Context) {
	var silent []string
	var last topics.Subscription // the zero value precedes all subscriptions
	for {
		var batch []topics.Subscription
		reading, cancel := context.WithTimeout(ctx, s.options.Lease)
		seenAt, err := s.subscriptions.read(reading, func(t *topics.Table) {
			batch = topics.Batch(t.After(last))
		})
		cancel()
		if err != nil || len(batch) == 0 {
			s.silent = s.silent.Next(silent)
			return
		}
		var gone []topics.Subscription
		gone, silent = s.findGone(ctx, batch, silent)
		if len(gone) > 0 {
			removing, cancel := context.WithTimeout(ctx, s.options.Lease)
			err := s.subscriptions.remove(removing, gone, seenAt)
			cancel()
			s.logger.Debug("removed actors that have ended from their topics", "count", len(gone),
				"error", err)
		}
		last = batch[len(batch)-1]
	}
}

// findGone returns the subscriptions in a batch whose actors have ended. It asks no process at an
// address in silent, and appends the addresses that do not answer.
func (s *sweeper) findGone(
	ctx context.Context, batch []topics.Subscription, silent []string,
) (gone []topics.Subscription, _ []string) {
	byAddress := map[string][]topics.Subscription{}
	for _, one := range batch {
		if one.Sort == topics.Actor {
			byAddress[one.Scope] = append(byAddress[one.Scope], one)
		}
	}
	var calls sync.WaitGroup
	var mu sync.Mutex // guards gone and unanswered
	var unanswered []string
	for address, actors := range byAddress {
		wasSilent := slices.Contains(silent, address)
		calls.Go(func() {
			answer, hasAnswered := routing.Roll{}, false
			if !wasSilent {
				answer, hasAnswered = s.router.CallRoll(ctx, address, actors)
			}
			mu.Lock()
			defer mu.Unlock()
			if hasAnswered {
				gone = append(gone, answer.Gone(actors)...)
				return
			}
			if !wasSilent {
				unanswered = append(unanswered, address)
			}
			if s.silent.Elapsed(address) >= subscriberSilenceMax && !s.hasLease(address) {
				gone = append(gone, actors...)
			}
		})
	}
	calls.Wait()
	return gone, append(silent, unanswered...)
}

// hasLease reports whether the process at an address of remoting has a lease, and so still runs.
func (s *sweeper) hasLease(address string) bool {
	return slices.ContainsFunc(s.router.Current().Processes, func(p roster.Process) bool {
		return p.Applicant.Address == address && !p.HasEnded
	})
}
