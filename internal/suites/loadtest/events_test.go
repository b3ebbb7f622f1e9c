package loadtest

import (
	"context"
	"errors"
	"fmt"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

// An event disturbs a load.
type event struct {
	name string
	// outage is the time for which the event keeps the whole group from answering.
	outage time.Duration
	// run returns when the event has ended.
	run func(*group) error
}

var noEvent event

// eventTime is the time from the start of a load to its event.
const eventTime = 2*sec + step/2

func cutLeader(length time.Duration) event {
	return event{fmt.Sprint("cut-leader=", length), 0, func(g *group) error {
		silence(g.members[:1], length)
		return nil
	}}
}

func cutAll(length time.Duration) event {
	return event{fmt.Sprint("cut-all=", length), length, func(g *group) error {
		silence(g.members, length)
		return nil
	}}
}

func silence(sites []*site, length time.Duration) {
	for _, s := range sites {
		s.Silence()
		defer s.Heal()
	}
	time.Sleep(length)
}

func slowCommand(work time.Duration) event {
	return event{fmt.Sprint("slow=", work), work, func(g *group) error {
		return g.members[0].propose(time.Minute, command{Work: work})
	}}
}

var drainLeader = event{"drain", 0, func(g *group) error {
	return within(time.Minute, func(ctx context.Context) error {
		return raftactor.Drain(ctx, g.members[0].System)
	})
}}

var killLeader = event{"kill", 0, func(g *group) error {
	g.members[0].Kill()
	return nil
}}

var closeSender = event{"close", 0, func(g *group) error {
	g.senders[0].isClosed.Store(true)
	err := within(10*sec, g.senders[0].value.Close)
	if errors.Is(err, raft.ErrUnknown) { // the backlog may outlast it
		return nil
	}
	return err
}}

var senderLeaves = event{"leave", 0, func(g *group) error {
	g.senders[0].isClosed.Store(true)
	_ = within(10*sec, g.senders[0].value.Leave) // the backlog may outlast it
	return nil
}}
