package member

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/client"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/platform/parallel"
	"example.com/raftactor/internal/platform/retry"
)

var errActorStopped = fmt.Errorf("raftactor: the member's actor was stopped: %w", raft.ErrStopped)

// onStopped runs when the raft actor has stopped. If something outside this package has stopped the
// actor, it also closes the member.
func (m *Member) onStopped() {
	if m.Running().Err() == nil && !m.IsGone() {
		m.End(errors.Join(errActorStopped, m.resources.Close(context.Background())))
	}
	close(m.stopped)
}

// outageTimeout is the time without a leader after which a closing member gives up its commands.
const outageTimeout = 5 * time.Second

// FinishCommands is like [group.Group.FinishCommands], but the time that the member has already
// been without a leader counts toward outageTimeout. The last process to stop has no majority, and
// would otherwise wait the full time for each of its groups.
func (m *Member) FinishCommands(ctx context.Context, timeouts client.Timeouts) (left int) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if since := m.leadership.leaderlessSince(); !since.IsZero() {
		timer := time.AfterFunc(outageTimeout-time.Since(since), func() {
			if m.leadership.leaderlessSince().Equal(since) {
				cancel()
			}
		})
		defer timer.Stop()
	}
	return m.Group.FinishCommands(ctx, timeouts)
}

// Close stops this member. It first answers the commands that it has accepted from senders other
// than its own client.
func (m *Member) Close(ctx context.Context) error {
	m.End(nil)
	m.report(dropped, nil)
	m.Disconnect()
	answering, cancel := withinHalf(ctx, m.closeTimeout)
	defer cancel()
	m.answerAccepted(answering)
	if m.process != nil {
		m.process.Stop(m.pid)
	}
	select {
	case <-m.stopped:
		m.awaitFollowers(answering)
		return m.resources.Close(ctx)
	case <-ctx.Done():
		go func() {
			<-m.stopped
			_ = m.resources.Close(context.Background())
		}()
		return ctx.Err()
	}
}

// withinHalf returns a context that ends after limit, or after half of the time left in ctx if that
// is sooner. It limits a preparatory step of closing or leaving, such as answering the accepted
// commands, so that the later steps have time left.
func withinHalf(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	if deadline, ok := ctx.Deadline(); ok {
		limit = min(limit, time.Until(deadline)/2)
	}
	return context.WithTimeout(ctx, limit)
}

// answerAccepted makes the raft actor reject further commands, and finish the accepted ones.
func (m *Member) answerAccepted(ctx context.Context) {
	if finish := m.finishCommands.Load(); finish != nil {
		(*finish)(ctx)
	}
}

// awaitFollowers waits until the followers of a stopped leader know that it no longer leads, so
// that the connections stay open until then. It waits only if followers have forwarded commands
// without a session, which cannot be retried: the followers keep forwarding them until they notice
// the stop. The transport declines those commands, and the followers keep them for the next leader.
func (m *Member) awaitFollowers(ctx context.Context) {
	if !m.hasHalted() || !m.last.HasPlainForwards || m.last.Failure != nil {
		return
	}
	c := client.New(m.system)
	defer c.Close()
	peers := m.last.Status.Members
	parallel.Each(len(peers), len(peers), func(k int) {
		p := peers[k]
		if raft.ID(p.Id) == m.id || p.Address == "" || p.Contact == raft.MemberInfo_UNREACHABLE {
			return
		}
		pid := actor.NewPID(p.Address, raft.Name(m.Name(), raft.ID(p.Id)))
		for range retry.Attempts(ctx, time.Millisecond, group.PauseMin) {
			if s, err := c.BriefStatus(ctx, pid); err != nil {
				return
			} else if raft.ID(s.Leader) != m.id {
				break
			}
		}
		_, _ = c.BriefStatus(ctx, pid) // one more round trip delivers the last replies
	})
}
