package raftctl

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/encoding/protojson"

	"example.com/raftactor/internal/group/verdict"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/raftpb"
)

// A statusLine is a group in the output of status --all.
type statusLine struct {
	surveyed
	verdict verdict.Verdict
}

// printAll is Run for all groups.
func (c *statusCommand) printAll(out *printer, first *processes) error {
	return c.await(out, first.Timeout, func(context.Context) statusReport {
		p := newProcesses(first.connection, first.system) // asks all processes again
		groups, err := p.survey(out)
		if err != nil {
			return statusReport{unready: err, describe: func() error { return err }}
		}
		r := statusReport{groups: groups}
		if c.Wait {
			counted := slices.DeleteFunc(slices.Clone(groups), c.isExcepted)
			r.unready = cmp.Or(c.checkAll(counted, p.At), p.checkReached(groups), p.checkOpened())
		}
		if c.Joined {
			r.unready = cmp.Or(r.unready, p.checkPartitioned(groups))
		}
		r.describe = func() error {
			err := c.describeAll(out, p, groups)
			if err == nil && c.Wait {
				p.warnOfAbsences(out, groups)
			}
			return err
		}
		return r
	})
}

func (c *statusCommand) isExcepted(g surveyed) bool { return slices.Contains(c.Except, g.name) }

// describeAll prints the status of all groups. It returns an error unless all groups are known, and
// all work, apart from those in --except.
func (c *statusCommand) describeAll(out *printer, p *processes, groups []surveyed) error {
	all, verdicts := make([]statusLine, len(groups)), make([]verdict.Verdict, len(groups))
	for k, g := range groups {
		verdicts[k] = g.Verdict()
		all[k] = statusLine{g, verdicts[k]}
	}
	slices.SortStableFunc(all, func(a, b statusLine) int {
		return verdict.Compare(a.verdict, b.verdict)
	})
	overall := verdict.OfAll(verdicts)
	overall.Notes = p.notesOfUnlisted()
	if c.JSON {
		p.warnOfUnlisted(out)
		out.groupsAsJSON(overall, all)
	} else {
		out.line("%s %s", overall.Title, overall.Reason)
		for _, n := range overall.Notes {
			out.line("note: %s", n.Detail)
		}
		out.line("")
		out.table(processTable(p, groups))
		out.line("")
		out.table(groupTable(all))
		if versions := oldestVersionsOfAll(groups); versions != "" {
			out.line("\n%s %s", oldestVersionLabel, versions)
		}
		out.notesOfAll(groups)
	}
	fails := func(g statusLine) bool { return !g.verdict.Passes() && !c.isExcepted(g.surveyed) }
	if slices.ContainsFunc(all, fails) {
		return errReported
	}
	return p.checkReached(groups)
}

// notesOfUnlisted returns a note for each process that has not listed its groups, or was left out,
// so that the status may be incomplete. These notes concern no member, so their member ID is 0.
func (p *processes) notesOfUnlisted() (notes []verdict.Note) {
	for _, address := range p.asked() {
		_, err := p.list(address)
		if err == nil {
			continue
		}
		detail := fmt.Sprintf("the status leaves out the groups that run only at %s: %v", address,
			errors.Unwrap(err)) // without the address
		if errors.Is(err, errStranger) {
			detail += "; if it belongs to this one, add it to --at"
		}
		notes = append(notes, verdict.Note{Detail: detail})
	}
	return notes
}

// checkReached returns an error if all groups of a process in --at may be missing.
func (p *processes) checkReached(groups []surveyed) error {
	if unreached := p.unreached(groups); len(unreached) > 0 {
		return fmt.Errorf("the status lacks the groups at %s: start the process, or take it out "+
			"of --at", strings.Join(unreached, ", "))
	}
	return nil
}

func (p *printer) groupsAsJSON(overall verdict.Verdict, groups []statusLine) {
	text, _ := json.Marshal(overall) // cannot fail for these types
	p.line(`{"groups":%d,"verdict":%s}`, len(groups), text)
	for _, g := range groups {
		var members []string
		if g.err == nil {
			for _, id := range slices.Sorted(maps.Keys(g.Answers)) {
				members = append(members, protojson.MarshalOptions{}.Format(g.Answers[id]))
			}
		}
		name, _ := json.Marshal(g.name)
		text, _ := json.Marshal(g.verdict)
		p.line(`{"group":%s,"verdict":%s,"members":[%s]}`, name, text, strings.Join(members, ","))
	}
}

// processTable returns a heading, and a line for each process.
func processTable(p *processes, groups []surveyed) [][]string {
	leads := map[string]int{}
	for _, g := range groups {
		if g.err == nil && g.Leader != nil {
			leads[p.routes.To(g.Leader.Address)]++
		}
	}
	table := [][]string{{"PROCESS", "GROUPS", "LEADS", "STATE"}}
	for _, address := range p.asked() {
		list, err := p.list(address)
		listed := len(list.GetNames())
		line := []string{address, fmt.Sprint(listed), fmt.Sprint(leads[address]), "up"}
		switch {
		case err != nil:
			line[1], line[3] = "-", errors.Unwrap(err).Error() // without the address
		case list.Draining:
			line[3] = "drained"
		}
		isRunning := func(g *raftpb.ListedGroup) bool { return g.Failure == "" }
		if failed := slices.DeleteFunc(slices.Clone(list.GetGroups()), isRunning); len(failed) > 0 {
			line[3] += ", with " + count(len(failed), "failed member")
		}
		table = append(table, line)
	}
	return table
}

// groupTable returns a heading, and a line for each group.
func groupTable(groups []statusLine) [][]string {
	table := [][]string{{"GROUP", "LEVEL", "LEADER", "VERDICT"}}
	for _, g := range groups {
		leader, text := "-", g.verdict.Title+" "+g.verdict.Reason
		if g.err == nil && g.Leader != nil {
			leader = g.Leader.Address
		}
		var kinds []string
		for _, problem := range g.verdict.Problems {
			kinds = append(kinds, problem.Kind)
		}
		slices.Sort(kinds)
		text = strings.Join(append([]string{text}, slices.Compact(kinds)...), " ")
		table = append(table, []string{g.name, string(g.verdict.Level), leader, text})
	}
	return table
}

// notesOfAll prints the notes of the members. The groups of a process often have the same note,
// which gets one line.
func (p *printer) notesOfAll(groups []surveyed) {
	type note struct{ address, detail string }
	names := map[note][]string{}
	for _, g := range groups {
		if g.err != nil {
			continue
		}
		for _, s := range g.Answers {
			for _, detail := range s.Notes {
				n := note{s.Address, detail}
				names[n] = append(names[n], g.name)
			}
		}
		for _, stranger := range g.Strangers() {
			n := note{raftstatus.AddressOf(g.Best, stranger.Member), stranger.Detail}
			names[n] = append(names[n], g.name)
		}
	}
	var lines []string
	for n, names := range names {
		of := count(len(names), "group")
		if len(names) == 1 {
			of = fmt.Sprintf("group %q", names[0])
		}
		lines = append(lines, fmt.Sprintf("%s, %s: note: %s", n.address, of, n.detail))
	}
	if len(lines) > 0 {
		slices.Sort(lines)
		p.line("\n%s", strings.Join(lines, "\n"))
	}
}
