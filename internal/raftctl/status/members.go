package status

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"example.com/raftactor/internal/group/verdict"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/internal/raftctl/dial"
	"example.com/raftactor/internal/raftctl/print"
)

// Members is the command "members list".
type Members struct {
	dial.ObservedGroup `embed:""`
	JSON               bool `help:"Print each member as a line of JSON."`
}

// Run prints the newest list of members that any member reports. Unlike status, it succeeds even if
// the group does not work.
func (c *Members) Run(out *print.Printer) error {
	return c.Use(func(client *dial.GroupClient) error {
		g, err := client.Statuses(client.Ctx)
		if err != nil {
			return err
		}
		if !c.JSON {
			out.Table(memberTable(g))
			return nil
		}
		for _, m := range g.Best.Members {
			address, _ := json.Marshal(m.Address) // cannot fail for this type
			out.Line(`{"id":%d,"address":%s,"voter":%t,"leader":%t}`, m.Id, address, m.Voter,
				m.Id == g.Leader.GetId())
		}
		return nil
	})
}

// memberTable returns a heading, and a line for each member.
func memberTable(g *verdict.Group) [][]string {
	table := [][]string{
		{"ID", "ADDRESS", "ROLE", "VERSION", "TERM", "LAST", "APPLIED", "SYNC P99", "PROBLEMS"},
	}
	for _, m := range g.Best.Members {
		line := []string{fmt.Sprint(m.Id), m.Address, "no reply", "-", "-", "-", "-", "-", ""}
		if g.HasFailed(m.Id) {
			line[2] = "failed"
		}
		if s := g.Answers[m.Id]; s != nil {
			role := strings.ToLower(s.Role.String())
			if !m.Voter {
				role = "learner"
			}
			var problems []string
			for _, p := range raftstatus.CausesInGroup(s, g.Answers) {
				if !slices.Contains(problems, p.Kind.String()) {
					problems = append(problems, p.Kind.String())
				}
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
