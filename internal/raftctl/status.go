package raftctl

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/verdict"
)

type statusCommand struct {
	connection `embed:""`
	selection  `embed:""`
	JSON       bool `help:"Print each member's status as a line of JSON, with the verdict."`
	Wait       bool `help:"Wait until all members are ready, for the time of --timeout."`
}

// waitPause is the time between two checks of --wait.
const waitPause = 200 * time.Millisecond

// noticeTime is the time in which a leader notices a loss, with the default timeouts.
const noticeTime = 3 * time.Second

// awaitNotice waits until the leaders have noticed the losses from before a time, but leaves half
// of the timeout for asking them again.
func (c connection) awaitNotice(since time.Time) {
	time.Sleep(min(noticeTime, c.Timeout/2) - time.Since(since))
}

func (c *statusCommand) Run(out *printer) error {
	if c.All {
		return c.connect(func(p *processes) error { return c.printAll(out, p) })
	}
	return c.useGroup(c.Group, func(client *groupClient) error { return c.print(out, client) })
}

// print returns an error unless the group works and, with --wait, all members are ready.
func (c *statusCommand) print(out *printer, client *groupClient) error {
	ctx, cancel := context.WithTimeout(context.Background(), client.Timeout)
	defer cancel()
	start := time.Now()
	g, err := client.statuses(ctx)
	if err == nil && !c.Wait && g.MayBeOutdated() {
		client.awaitNotice(start)
		g, err = client.statuses(context.Background())
	}
	for c.Wait && (err != nil || g.CheckReady() != nil) {
		select {
		case <-time.After(waitPause):
		case <-ctx.Done():
			if err == nil {
				_, err = c.describe(out, g), g.CheckReady()
			} else {
				err = c.describeFailure(out, err)
			}
			return fmt.Errorf("not ready after --timeout %v: %w", client.Timeout, err)
		}
		// A check that the timeout cuts short would blame members that are well.
		if next, failed := client.statuses(ctx); ctx.Err() == nil {
			g, err = next, failed
		}
	}
	if err != nil {
		return c.describeFailure(out, err)
	}
	if c.Wait {
		client.warnOfOutsiders(out, g)
	}
	return c.describe(out, g)
}

// describeFailure prints the verdict if no member has answered, and one has failed. It returns
// the part of the error that remains to be reported.
func (c *statusCommand) describeFailure(out *printer, err error) error {
	if _, hasFailed := verdict.FailureOf(err); !hasFailed {
		return err
	}
	v := verdict.Disconnected(false, err)
	if c.JSON {
		text, _ := json.Marshal(v) // has no error for this type
		out.line(`{"verdict":%s}`, text)
	} else {
		out.line("%s %s", v.Title, v.Reason)
		adviseSkip(out, c.Group, v)
	}
	return withoutRepetitions(c.Group, err)
}

// describe returns errReported unless the group works.
func (c *statusCommand) describe(out *printer, g *verdict.Group) error {
	v := g.Verdict()
	if c.JSON {
		text, _ := json.Marshal(v) // has no error for this type
		for _, id := range slices.Sorted(maps.Keys(g.Answers)) {
			// The verdict is a further field, because scripts take each line for a member.
			status := protojson.MarshalOptions{}.Format(g.Answers[id])
			out.line(`%s,"verdict":%s}`, strings.TrimSuffix(status, "}"), text)
		}
	} else {
		out.line("%s %s", v.Title, v.Reason)
		adviseSkip(out, c.Group, v)
		out.table(memberTable(g))
		for _, p := range v.Problems {
			out.line("member %d: %s: %s", p.Member, p.Kind, p.Detail)
		}
		for _, id := range slices.Sorted(maps.Keys(g.Answers)) {
			if note := leadingNote(g.Answers[id]); note != "" {
				out.line("member %d %s", id, note)
			}
		}
		explainSilence(out, g)
	}
	if !v.Works {
		return errReported
	}
	return nil
}

// explainSilence notes the known causes for which members have not answered. The verdict already
// has the reasons of failed members.
func explainSilence(out *printer, g *verdict.Group) {
	for _, m := range g.Best.Members {
		_, hasFailed := verdict.FailureOf(g.Errors[m.Id])
		var rejected *raft.RejectedError
		if g.Answers[m.Id] == nil && !hasFailed && errors.As(g.Errors[m.Id], &rejected) {
			out.note("member %d does not answer: %s", m.Id, rejected.Detail)
		}
	}
}

// leadingNote returns a member's priority and the cause for which it is unfit to lead, or "" if it
// has neither.
func leadingNote(s *raft.Status) string {
	var facts []string
	switch priority := s.GetPriority(); {
	case priority == raft.NeverLeads:
		return "never leads"
	case priority > 0:
		facts = append(facts, fmt.Sprint("has the priority ", priority))
	}
	if s.UnfitReason != "" {
		facts = append(facts, "is unfit to lead: "+s.UnfitReason)
	}
	return strings.Join(facts, ", and ")
}

// memberTable returns a heading, and a line for each member.
func memberTable(g *verdict.Group) [][]string {
	table := [][]string{
		{"ID", "ADDRESS", "ROLE", "VERSION", "TERM", "LAST", "APPLIED", "SYNC P99", "PROBLEMS"},
	}
	for _, m := range g.Best.Members {
		line := []string{fmt.Sprint(m.Id), m.Address, "no reply", "-", "-", "-", "-", "-", ""}
		if _, hasFailed := verdict.FailureOf(g.Errors[m.Id]); hasFailed {
			line[2] = "failed"
		}
		if s := g.Answers[m.Id]; s != nil {
			role := strings.ToLower(s.Role.String())
			if !m.Voter {
				role = "learner"
			}
			var problems []string
			for _, p := range s.Problems {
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
