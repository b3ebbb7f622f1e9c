package roster

import (
	"context"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/cluster/internal/copies"
	"example.com/raftactor/cluster/internal/topics"
)

// A Group is the cluster's raft group.
type Group = raftactor.Value[State, Command, Epoch]

// A Command changes the cluster's state. Most commands apply to the lease that they name. OpJoin
// carries an applicant for a new lease instead.
type Command struct {
	raftactor.Meta
	Op        Operation
	Lease     Epoch          `json:",omitzero"`
	Applicant *Applicant     `json:",omitzero"`
	Suspicion Epoch          `json:",omitzero"`
	Released  []Ownership    `json:",omitzero"`
	Change    *copies.Change `json:",omitzero"`
	Topics    *topics.Change `json:",omitzero"`
}

// Version is the raftactor.Options.Version of the cluster's group. Stored groups require it.
const Version = 2

// MinVersion implements [raftactor.VersionedCommand]. Each release that runs beside this one knows
// all operations, so no command has to wait until a voter that is down reports its version.
func (Command) MinVersion() uint32 { return 0 }

// An Operation is the kind of a command. Its text is stored in the log.
type Operation string

const (
	// A process proposes these operations for its own lease.
	OpJoin    Operation = "join"
	OpResume  Operation = "resume"
	OpRelease Operation = "release"
	OpDrain   Operation = "drain"
	OpLeave   Operation = "leave"
	// The leader proposes these operations for the leases of other processes.
	OpSuspect Operation = "suspect"
	OpExpire  Operation = "expire"
	OpForget  Operation = "forget"
	// OpCatalog changes the catalog of durable grains, and names no lease.
	OpCatalog Operation = "catalog"
	// OpTopics changes the subscriptions of topics, and names no lease.
	OpTopics Operation = "topics"
)

// Apply is the apply function of the cluster's group. It returns the command's epoch, which after
// OpJoin is the ID of the new lease. Each operation is safe to retry, and has no effect if it is
// outdated.
func Apply(s *State, c Command) (Epoch, error) {
	// A burst of subscriptions must not move the epoch, and with it the tokens, ahead of the clock.
	if c.Op == OpTopics && c.Topics != nil {
		s.Topics.Apply(*c.Topics, c.Index)
		return s.Epoch, nil
	}
	s.Epoch = max(s.Epoch+1, Epoch(max(c.Time.UnixMilli(), 0)))
	switch p := s.Process(c.Lease); {
	case c.Op == OpJoin && c.Applicant != nil:
		s.join(*c.Applicant)
	case c.Op == OpCatalog && c.Change != nil:
		s.Catalog = s.Catalog.Apply(*c.Change)
		return s.Epoch, nil
	case p == nil:
	case c.Op == OpSuspect && p.Suspicion == 0:
		p.Suspicion = s.Epoch
	case c.Op == OpResume:
		p.Suspicion = 0
	case c.Op == OpExpire && p.Suspicion != 0 && p.Suspicion == c.Suspicion:
		p.HasEnded = true
	case c.Op == OpRelease:
		s.release(p.Lease, c.Released)
		return s.Epoch, nil
	case c.Op == OpDrain:
		p.IsLeaving = true
	case c.Op == OpLeave:
		p.IsLeaving, p.HasEnded = true, true
		s.Topics.RemoveSystem(p.Applicant.System)
	case c.Op == OpForget && p.HasEnded:
		s.remove(func(other Process) bool { return other.Lease == c.Lease })
	}
	s.place()
	return s.Epoch, nil
}

// Propose proposes a command, and waits at most for the timeout.
func Propose(ctx context.Context, g *Group, timeout time.Duration, c Command) (Epoch, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return g.Propose(ctx, c)
}
