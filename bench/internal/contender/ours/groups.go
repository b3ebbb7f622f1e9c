package ours

import (
	"context"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/tally"
)

// An host has values of raftactor.Open in one actor system, with one directory.
type host []*raftactor.Value[uint64, tally.JSONCommand, uint64]

func countCommand(count *uint64, _ tally.JSONCommand) (uint64, error) {
	*count++
	return *count, nil
}

func openHost(p contender.Plan) (contender.Host, error) {
	return openGroups(p, openOptions(p, p.Here[0]))
}

func openSharingHost(p contender.Plan) (contender.Host, error) {
	o := openOptions(p, p.Here[0])
	o.SharedWorkers = true
	return openGroups(p, o)
}

func openGroups(p contender.Plan, o raftactor.Options) (contender.Host, error) {
	system := NewSystem()
	var h host
	for group := range p.Groups {
		v, err := raftactor.Open(system, groupName(group), o, countCommand)
		if err != nil {
			return nil, err
		}
		h = append(h, v)
	}
	return h, nil
}

func (h host) Write(ctx context.Context, group int) error {
	_, err := h[group].Propose(ctx, tally.GroupCommand(group))
	return err
}

func (h host) Count(ctx context.Context, group int) (count uint64, err error) {
	err = h[group].Read(ctx, func(now *uint64) { count = *now })
	return count, err
}

func (h host) Leads(ctx context.Context, group int) (bool, uint64, error) {
	status, err := h[group].Status(ctx)
	return status.GetRole() == raft.Status_LEADER, status.GetTerm(), err
}
