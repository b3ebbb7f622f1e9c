package raftctl

import (
	"context"
	"slices"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	raft "example.com/raftactor/actor"
)

type eventsCommand struct {
	observedGroup `embed:""`
	Follow        bool `short:"f" help:"Wait for further events."`
	JSON          bool `help:"Print the events as JSON, a line each."`
}

// eventsPause is the time between two requests for new events.
const eventsPause = time.Second

func (c *eventsCommand) Run(out *printer) error {
	return c.use(func(client *groupClient) error {
		return c.print(out, client, func() bool {
			if !c.Follow || out.flush() != nil {
				return false
			}
			time.Sleep(eventsPause)
			return true
		})
	})
}

// print prints the new events until next returns false. Once any member has replied, it keeps going
// even if members fail.
func (c *eventsCommand) print(out *printer, client *groupClient, next func() bool) error {
	g, err := client.statuses(context.Background())
	if err != nil {
		return err
	}
	printed := map[uint64]*raft.Event{} // the last one of each member
	for {
		if err == nil {
			printEvents(out, g.Answers, printed, c.JSON)
			var addresses []string
			for _, m := range g.Best.Members {
				if g.Answers[m.Id] != nil {
					addresses = append(addresses, client.routes.To(m.Address))
				}
			}
			isListed := func(address string) bool { return slices.Contains(addresses, address) }
			client.At = append(addresses, slices.DeleteFunc(slices.Clone(client.At), isListed)...)
		}
		if !next() {
			return nil
		}
		hadReply := err == nil
		if g, err = client.statuses(context.Background()); err != nil && hadReply && !c.JSON {
			out.line("%s no member replies; waiting", time.Now().Format(time.DateTime))
		}
	}
}

// printEvents prints the new events of all members in the order of their times.
func printEvents(
	out *printer, members map[uint64]*raft.Status, printed map[uint64]*raft.Event, asJSON bool,
) {
	type event struct {
		*raft.Event
		member uint64
	}
	var latest []event
	for _, m := range members {
		// Event numbers restart with each start of the member, and its clock may be set back, so
		// neither shows which events are new. The new events are those after the last printed one,
		// or all if that event is not in the list.
		events := m.GetEvents()
		isLast := func(e *raft.Event) bool { return proto.Equal(e, printed[m.Id]) }
		for _, e := range events[slices.IndexFunc(events, isLast)+1:] {
			latest = append(latest, event{e, m.Id})
			printed[m.Id] = e
		}
	}
	slices.SortStableFunc(latest, func(a, b event) int { return int(a.TimeUnixMs - b.TimeUnixMs) })
	for _, e := range latest {
		if asJSON {
			out.line(`{"member":%d,"event":%s}`, e.member,
				protojson.MarshalOptions{}.Format(e.Event))
			continue
		}
		out.line("%s member %d %s %s", time.UnixMilli(e.TimeUnixMs).Format(time.DateTime), e.member,
			e.Level, e.Text)
	}
}
