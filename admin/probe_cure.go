package admin

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/keeper"
	"example.com/raftactor/internal/parallel"
	"example.com/raftactor/internal/raftstatus"
)

// cureTimeout limits the time for which a probe waits for the other members of a group. The default
// timeout of a probe in Kubernetes is a second.
const cureTimeout = 400 * time.Millisecond

// curable returns the failures that a restart can cure, for raft.ErrNotLive, or that another
// process can, for raft.ErrNotReady. After it has found one that is no new group, it takes the rest
// as curable, too: the probe fails anyway. passed are the groups without a failure.
func curable(ctx context.Context, problem error, failures []failure, passed []Group) []failure {
	if len(passed) == 0 && problem == raft.ErrNotReady { // the process serves nothing
		return failures
	}
	var silent group.Silence
	var isDecided atomic.Bool
	isConnected := problem == raft.ErrNotReady && hasPeers(ctx, passed)
	parallel.Each(len(failures), surveyorsMax, func(k int) {
		if isDecided.Load() || ctx.Err() != nil {
			return
		}
		ctx, cancel := context.WithTimeout(ctx, cureTimeout)
		defer cancel()
		g := failures[k].group
		own, err := g.Status(ctx)
		failed, hasFailed := errors.AsType[*group.Failure](err)
		if hasFailed {
			own = failed.Last
		}
		switch {
		case own == nil:
		case problem == raft.ErrNotReady:
			all := surveyFrom(ctx, g, own, &silent)
			isCutOff := !isConnected && !allReply(all.Errors)
			failures[k].isIncurable = all.IsUnreadyEverywhere() && !isCutOff
		case hasFailed:
			all := surveyFrom(ctx, g, own, &silent)
			// If no group is live, a restart harms none, and is worth a try in case of doubt.
			failures[k].isIncurable = all.OutlastsRestart(keeper.FailureOf(failed), failed.IsDurable) &&
				(len(passed) > 0 || all.HasFailedMachine())
		}
		if !failures[k].isIncurable && !raftstatus.Has(own, raft.Problem_FOUNDING) {
			isDecided.Store(true)
		}
	})
	return slices.DeleteFunc(failures, func(f failure) bool { return f.isIncurable })
}

// hasPeers reports whether one of the ready groups needs another process. Then this process is not
// cut off, and members that do not reply are down.
func hasPeers(ctx context.Context, ready []Group) bool {
	return slices.ContainsFunc(ready, func(g Group) bool {
		s, _ := g.Status(ctx)
		return slices.ContainsFunc(raftstatus.Voters(s), func(m *raft.MemberInfo) bool {
			return m.Address != "" && m.Address != s.Address
		})
	})
}

// allReply reports whether the processes of all members have replied, if only that they have none.
func allReply(errs map[uint64]error) bool {
	for _, err := range errs {
		if err != nil && !errors.Is(err, raft.ErrStopped) {
			return false
		}
	}
	return true
}
