package member

import (
	"context"
	"errors"
	"sync"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/locks"
	"example.com/raftactor/internal/raftstatus"
)

// peers knows what holds for the whole process of another member: whether it runs, its release, and
// whether it is drained. It asks each process once. The zero value is ready for use, and safe for
// concurrent use.
type peers struct{ answers sync.Map } // a func() (*raft.Status, error) for each address

// status returns the status of any member in the process of a peer of m.
func (p *peers) status(ctx context.Context, m *Member, peer raft.Member) (*raft.Status, error) {
	ask := locks.OnceValues(func() (*raft.Status, error) {
		ctx, cancel := context.WithTimeout(raftstatus.Brief(ctx), group.StatusTimeout)
		defer cancel()
		return m.Client().Status(ctx, actor.NewPID(peer.Address, raft.Name(m.Name(), peer.ID)))
	})
	shared, _ := p.answers.LoadOrStore(peer.Address, ask)
	status, err := shared.(func() (*raft.Status, error))()
	isSilent := errors.Is(err, raft.ErrUnreachable) || errors.Is(err, context.DeadlineExceeded)
	if err == nil || isSilent {
		return status, err
	}
	p.answers.Delete(peer.Address) // the error concerns one group only
	return ask()
}

// isFirstRelease reports whether a status, which may be nil, comes from a member of 22dacac. Such a
// member cannot read all snapshots of a later leader, so it should lead while it is in the group.
func isFirstRelease(s *raft.Status) bool { return s != nil && s.RequiredVersion == nil }

// olderStatus returns the status of a peer of m whose release does not tell its fitness to a
// leader, or nil. neighbour is the status of any member in its process, or nil.
func olderStatus(
	ctx context.Context, m *Member, peer raft.Member, neighbour *raft.Status,
) *raft.Status {
	if !raftstatus.LacksFitness(neighbour) {
		return nil
	}
	s, _ := new(peers).status(ctx, m, peer) // the transfer shows a failure
	return s
}

// mayHaveFirstRelease reports whether one of the others in a group runs 22dacac, or runs and has
// not answered in time.
func (p *peers) mayHaveFirstRelease(m *Member, others []raft.Member) bool {
	for _, other := range others {
		status, err := p.status(m.Running(), m, other)
		if isFirstRelease(status) || errors.Is(err, context.DeadlineExceeded) {
			return true
		}
	}
	return false
}
