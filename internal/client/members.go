package client

import (
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/client/routing"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// Members implements raft.Client.Members.
func (c *Client) Members() []*actor.PID { return slices.Clone(c.router.Members()) }

// Discovered returns the known members that are not in the client's configuration, and the id of
// their group.
func (c *Client) Discovered() (members []*actor.PID, group uint64) {
	return c.Members()[len(c.members):], c.router.Group()
}

// HasFirstLeft is [routing.Table.HasFirstLeft].
func (c *Client) HasFirstLeft() bool { return c.router.HasFirstLeft() }

// IsEmptyReplacement is [routing.Table.IsEmptyReplacement].
func (c *Client) IsEmptyReplacement(s *raftpb.Status) bool { return c.router.IsEmptyReplacement(s) }

// Discover makes the client ask for the members, as it does at its first request. It does not wait.
func (c *Client) Discover() { c.router.Discover() }

// routedClient implements [routing.Client].
type routedClient struct{ *Client }

func (c routedClient) Post(f func()) { c.worker.post(f) }

func (c routedClient) Now() int64 { return c.now() }

func (c routedClient) HasProposed() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.commands.nextSequence > 1
}

func (c routedClient) OnStatus(s *raftpb.Status) {
	if s.Role == raftpb.Status_LEADER {
		c.worker.leaveStalledMembers(s)
	}
	if s.Leader != 0 {
		c.leaders.record(node.Term(s.Term), node.ID(s.Leader), false)
		c.worker.onLeaderKnown(s.Term)
	}
}

func (c routedClient) RepeatStuckCommands(at *routing.Route) {
	c.worker.abandonAt(at, &c.commands, (*clientRequest).isStuck)
}

func (c routedClient) RepeatLateReads(at *routing.Route) {
	c.worker.abandonAt(at, &c.queries, (*clientRequest).isLateRead)
}
