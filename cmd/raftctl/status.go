package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/verdict"
)

// statuses asks a member in --at, and then all members in the newest list, until none is new.
func (c *groupClient) statuses() (*verdict.Group, error) {
	_, own, err := c.first()
	if err != nil {
		return nil, err
	}
	answers, asked := map[uint64]*raft.Status{own.Id: own}, map[string]bool{}
	for {
		g, before := verdict.NewGroup(own, answers), len(asked)
		var mu sync.Mutex
		var replies sync.WaitGroup
		for _, m := range g.Best.Members {
			key := fmt.Sprint(m.Id, " ", m.Address)
			if g.Answers[m.Id] != nil || asked[key] {
				continue
			}
			asked[key] = true
			replies.Go(func() {
				if s, err := c.ask(c.member(m.Address, m.Id), c.Timeout/4); err == nil {
					mu.Lock()
					defer mu.Unlock()
					answers[m.Id] = s
				}
			})
		}
		if replies.Wait(); len(asked) == before {
			return g, nil
		}
	}
}

type statusCommand struct {
	connection `embed:""`
	JSON       bool `help:"Print the statuses of all members as JSON, a line each."`
}

func (c *statusCommand) Run(out *printer) error {
	return c.use(func(client *groupClient) error { return c.print(out, client) })
}

// print returns errReported unless the group works.
func (c *statusCommand) print(out *printer, client *groupClient) error {
	g, err := client.statuses()
	if err != nil {
		return err
	}
	v := g.Verdict()
	if c.JSON {
		for _, id := range slices.Sorted(maps.Keys(g.Answers)) {
			out.line("%s", protojson.MarshalOptions{}.Format(g.Answers[id]))
		}
	} else {
		out.line("%s %s", v.Title, v.Reason)
		out.table(memberTable(g))
		for _, p := range v.Problems {
			out.line("member %d: %s: %s", p.Member, p.Kind, p.Detail)
		}
	}
	if !v.Works {
		return errReported
	}
	return nil
}

// memberTable returns a heading, and a line for each member.
func memberTable(g *verdict.Group) [][]string {
	table := [][]string{
		{"ID", "ADDRESS", "ROLE", "VERSION", "TERM", "LAST", "APPLIED", "SYNC P99", "PROBLEMS"},
	}
	for _, m := range g.Best.Members {
		line := []string{fmt.Sprint(m.Id), m.Address, "no reply", "-", "-", "-", "-", "-", ""}
		if s := g.Answers[m.Id]; s != nil {
			role := strings.ToLower(s.Role.String())
			if !m.Voter {
				role = "learner"
			}
			var problems []string
			for _, p := range s.Problems {
				problems = append(problems, p.Kind.String())
			}
			sync := time.Duration(s.SyncLatency.GetP99Us()) * time.Microsecond
			line = append(line[:2], role, fmt.Sprint(s.Version), fmt.Sprint(s.Term),
				fmt.Sprint(s.LastIndex), fmt.Sprint(s.AppliedIndex), sync.String(),
				strings.Join(problems, " "))
		}
		table = append(table, line)
	}
	return table
}

type eventsCommand struct {
	connection `embed:""`
	Follow     bool `short:"f" help:"Wait for further events."`
	JSON       bool `help:"Print the events as JSON, a line each."`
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

// print prints the new events until next returns false. After a first reply, it outlasts the
// failure of any members.
func (c *eventsCommand) print(out *printer, client *groupClient, next func() bool) error {
	g, err := client.statuses()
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
					addresses = append(addresses, m.Address)
				}
			}
			isListed := func(address string) bool { return slices.Contains(addresses, address) }
			client.At = append(addresses, slices.DeleteFunc(slices.Clone(client.At), isListed)...)
		}
		if !next() {
			return nil
		}
		hadReply := err == nil
		if g, err = client.statuses(); err != nil && hadReply && !c.JSON {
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
		for _, e := range m.GetEvents() {
			last := printed[m.Id] // the numbers begin again with each start of the member
			if e.Number > last.GetNumber() || e.TimeUnixMs > last.GetTimeUnixMs() {
				latest = append(latest, event{e, m.Id})
				printed[m.Id] = e
			}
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
