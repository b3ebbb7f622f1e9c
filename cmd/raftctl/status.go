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
