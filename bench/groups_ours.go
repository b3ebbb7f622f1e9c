package main

import (
	"context"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

// An ourHost has values of raftactor.Open in one actor system, with one directory.
type ourHost []*raftactor.Value[uint64, jsonCommand, uint64]

func countCommand(count *uint64, _ jsonCommand) (uint64, error) {
	*count++
	return *count, nil
}

func openOurHost(p plan) (host, error) { return openGroups(p, openOptions(p, p.here[0])) }

func openSharingHost(p plan) (host, error) {
	o := openOptions(p, p.here[0])
	o.SharedWorkers = true
	return openGroups(p, o)
}

func openGroups(p plan, o raftactor.Options) (host, error) {
	system := newSystem()
	var h ourHost
	for group := range p.groups {
		v, err := raftactor.Open(system, ourGroup(group), o, countCommand)
		if err != nil {
			return nil, err
		}
		h = append(h, v)
	}
	return h, nil
}

func (h ourHost) write(ctx context.Context, group int) error {
	_, err := h[group].Propose(ctx, groupCommand(group))
	return err
}

func (h ourHost) count(ctx context.Context, group int) (count uint64, err error) {
	err = h[group].Read(ctx, func(now *uint64) { count = *now })
	return count, err
}

func (h ourHost) leads(ctx context.Context, group int) (bool, uint64, error) {
	status, err := h[group].Status(ctx)
	return status.GetRole() == raft.Status_LEADER, status.GetTerm(), err
}
