package raft

import (
	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/engine/actortest"
)

func clientOfGroup(g *actortest.RealGroup, ids ...ID) *Client {
	var pids []*actor.PID
	for _, id := range ids {
		pids = append(pids, g.PIDs[id])
	}
	c := NewClient(g.System, pids...)
	g.Cleanup(c.Close)
	return c
}
