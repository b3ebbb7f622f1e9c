package group

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/internal/platform/retry"
	"example.com/raftactor/internal/wire/rafterr"
	"example.com/raftactor/persist"
)

// Snapshot saves the state now, so that the log can be compacted.
func (g *Group) Snapshot(ctx context.Context) error {
	_, err := g.client.TakeSnapshot(ctx, g.runningMember(ctx))
	return err
}

// runningMember returns one of the members to which g sends its requests. It prefers a member that
// replies.
func (g *Group) runningMember(ctx context.Context) *actor.PID {
	if g.hasChoice() {
		if status, err := g.Status(ctx); err == nil {
			return MembersAt(g.cfg.Name, g.routes.To(status.Address))[0]
		}
	}
	return g.entries[0]
}

// backupPatience is how long Backup waits in its first round for a member to apply all commands.
const backupPatience = 1500 * time.Millisecond

// Backup writes a copy of the group's state, which includes all commands that were acknowledged
// before the call. It prefers the member to which g sends its requests. That member may have a
// fault that its status does not show yet, but a member that does not finish in time may also
// merely be slow. So Backup tries the members in rounds, and doubles its timeout with each round.
func (g *Group) Backup(ctx context.Context, w io.Writer) error {
	for patience := backupPatience; ; patience *= 2 {
		sources, err := g.backupSources(ctx, patience > backupPatience)
		if err != nil {
			return err
		}
		needsRound := false
		_, err = TryBackup(sources, func(s BackupSource) error {
			limited, cancel := context.WithTimeout(ctx, patience)
			defer cancel()
			if _, err := g.client.Ready(limited, s.Member); err != nil {
				needsRound = needsRound || limited.Err() != nil
				return UnservedError{g.Explain(err)}
			}
			attempt, giveUp := context.WithCancel(ctx)
			defer giveUp()
			endWatch := g.watchDisk(attempt, s.Member, patience, giveUp)
			meta, state, err := g.client.DownloadSnapshot(attempt, s.Member, 0, g.cfg.Compress)
			endWatch()
			if attempt.Err() != nil && ctx.Err() == nil {
				needsRound = true
				err = fmt.Errorf("a write of member %d has taken more than %v", s.Status.Id,
					patience)
			}
			// Behind a load balancer, the address may lead to a different member by now.
			isAlias := g.routes != nil && s.Member.Address != s.Status.Address
			needsRound = needsRound || isAlias && errors.Is(err, raft.ErrStopped)
			if err != nil {
				return UnservedError{g.Explain(err)}
			}
			defer state.Close()
			return persist.WriteBackup(w, g.cfg.Name, meta, state)
		}, func(BackupSource, error) {})
		if !needsRound || ctx.Err() != nil || !errors.As(err, new(UnservedError)) {
			return err
		}
	}
}

// watchDisk calls onStall if a write to a member's log takes longer than patience while another
// member is fit. It makes no call after end has returned. A member still applies commands while its
// disk hangs, so a backup would notice the hang only as a snapshot that never finishes. A timeout
// cannot detect that, because a large snapshot may take any time.
func (g *Group) watchDisk(
	ctx context.Context, member *actor.PID, patience time.Duration, onStall func(),
) (end func()) {
	ctx, cancel := context.WithCancel(ctx)
	var watch sync.WaitGroup
	watch.Go(func() {
		for retry.Sleep(ctx, backupPatience/3) == nil {
			status, _ := g.ask(ctx, member) // the request for the snapshot reports any error
			if status.GetUnsyncedMs() < patience.Milliseconds() {
				continue
			}
			sources, _ := g.backupSources(ctx, true)
			if slices.ContainsFunc(sources, BackupSource.isFit) {
				onStall()
			}
		}
	})
	return func() {
		cancel()
		watch.Wait()
	}
}

// backupSources returns the member to which g sends its requests. It also returns the other members
// if that member has a fault, or if wasLate reports that an earlier round has timed out.
func (g *Group) backupSources(ctx context.Context, wasLate bool) ([]BackupSource, error) {
	status, err := g.Status(ctx)
	if errors.Is(err, rafterr.ErrReplaced) {
		return nil, err
	} else if err != nil {
		return []BackupSource{{g.entries[0], &raft.Status{}}}, nil // the attempt reports the cause
	}
	own := BackupSource{g.entries[0], status}
	if g.routes != nil { // behind a load balancer, the next connection may lead elsewhere
		own.Member = g.Peer(status, status.Id)
	}
	if !wasLate && own.rankingFault() == raftstatus.NoFault {
		return []BackupSource{own}, nil
	}
	all, _ := g.survey(g.ask).All(ctx, status, nil) // All cannot fail if it gets a status
	sources := BackupSourcesOf(g.cfg.Name, all)
	for k, s := range sources {
		sources[k].Member = g.reachable(s.Member)
		if s.Status == status {
			sources[k] = own
		}
	}
	return sources, nil
}
