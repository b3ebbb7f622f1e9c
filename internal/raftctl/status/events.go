package status

import (
	"context"
	"slices"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/raftctl/dial"
	"example.com/raftactor/internal/raftctl/print"
)

// Events is the command "events".
type Events struct {
	dial.ObservedGroup `embed:""`
	Follow             bool `short:"f" help:"Wait for further events."`
	JSON               bool `help:"Print the events as JSON, a line each."`
}

// eventsPause is the time between two requests for new events.
const eventsPause = time.Second

// Run executes the command. The parser calls it.
func (c *Events) Run(out *print.Printer) error {
	return c.Use(func(client *dial.GroupClient) error {
		return c.print(out, client, func() bool {
			if !c.Follow || out.Flush() != nil {
				return false
			}
			time.Sleep(eventsPause)
			return true
		})
	})
}

// print prints the new events until next returns false. Once any member has replied, it keeps going
// even if members fail.
func (c *Events) print(out *print.Printer, client *dial.GroupClient, next func() bool) error {
	g, err := client.Statuses(context.Background())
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
					addresses = append(addresses, client.Routes.To(m.Address))
				}
			}
			isListed := func(address string) bool { return slices.Contains(addresses, address) }
			client.At = append(addresses, slices.DeleteFunc(slices.Clone(client.At), isListed)...)
		}
		if !next() {
			return nil
		}
		hadReply := err == nil
		if g, err = client.Statuses(context.Background()); err != nil && hadReply && !c.JSON {
			out.Line("%s no member replies; waiting", time.Now().Format(time.DateTime))
		}
	}
}

// printEvents prints the new events of all members in the order of their times.
func printEvents(
	out *print.Printer, members map[uint64]*raft.Status, printed map[uint64]*raft.Event,
	asJSON bool,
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
			out.Line(`{"member":%d,"event":%s}`, e.member,
				protojson.MarshalOptions{}.Format(e.Event))
			continue
		}
		out.Line("%s member %d %s %s", time.UnixMilli(e.TimeUnixMs).Format(time.DateTime), e.member,
			e.Level, e.Text)
	}
}
