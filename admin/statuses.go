package admin

import (
	"context"
	"errors"
	"sync"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/verdict"
)

// statuses are the replies of the members of one group. A member replies without a turn, so an idle
// group stays idle.
type statuses struct {
	// own is the status of the member in this process, or nil after ownErr.
	own    *raft.Status
	ownErr error
	// answers include own. errs are those of the other members.
	answers map[uint64]*raft.Status
	errs    map[uint64]error
}

// requestStatuses asks the members of a group, and those with the further ids, at the same time.
// Unless silent is nil, it skips the addresses in it, and adds those that time out.
func requestStatuses(ctx context.Context, g Group, further []uint64, silent *silence) statuses {
	own, err := g.Status(ctx)
	if err != nil {
		return statuses{ownErr: err}
	}
	addresses := map[uint64]string{}
	for _, id := range further {
		addresses[id] = ""
	}
	for _, m := range own.Members {
		addresses[m.Id] = m.Address
	}
	delete(addresses, own.Id)
	all := statuses{
		own: own, answers: map[uint64]*raft.Status{own.Id: own}, errs: map[uint64]error{},
	}
	var mu sync.Mutex
	var requests sync.WaitGroup
	for id, address := range addresses {
		if silent.has(address) {
			continue
		}
		requests.Go(func() {
			s, err := g.MemberStatus(ctx, id)
			silent.record(address, err)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				all.errs[id] = err
				return
			}
			all.answers[id] = s
		})
	}
	requests.Wait()
	return all
}

// verdict returns the statuses as a group, and its verdict.
func (s statuses) verdict(of Group) (*verdict.Group, verdict.Verdict) {
	g := verdict.NewGroup(s.own, s.answers)
	g.Errors = s.errs
	if s.own == nil {
		return g, verdict.Disconnected(isClosed(of.Done()), s.ownErr)
	}
	return g, g.Verdict()
}

// self returns the id of the member in this process, or 0.
func (s statuses) self(of Group) uint64 {
	if of.PID().GetId() != raft.Name(of.Name(), raft.ID(s.own.GetId())) {
		return 0
	}
	return s.own.GetId()
}

// A silence has the addresses whose latest request has timed out, so that a survey waits for a
// silent process once, and not once for each group. It is safe for concurrent use.
type silence struct{ addresses sync.Map }

func (s *silence) has(address string) bool {
	if s == nil {
		return false
	}
	_, isSilent := s.addresses.Load(address)
	return isSilent
}

func (s *silence) record(address string, err error) {
	switch {
	case s == nil || address == "":
	case errors.Is(err, context.DeadlineExceeded):
		s.addresses.Store(address, true)
	default:
		s.addresses.Delete(address)
	}
}
