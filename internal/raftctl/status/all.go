package status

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
	"example.com/raftactor/internal/raftctl/dial"
	"example.com/raftactor/internal/raftctl/print"
	"example.com/raftactor/raftpb"
)

// A statusLine is a group in the output of status --all.
type statusLine struct {
	dial.GroupStatus
	verdict verdict.Verdict
}

// printAll is Run for all groups.
func (c *Show) printAll(out *print.Printer, first *dial.Processes) error {
	return c.await(out, first.Timeout, func(context.Context) statusReport {
		p := first.Fresh()
		groups, err := p.Discover(out)
		if err != nil {
			return statusReport{unready: err, describe: func() error { return err }}
		}
		for _, g := range groups {
			c.excuseRestarting(g)
		}
		r := statusReport{groups: groups}
		if c.Wait {
			counted := slices.DeleteFunc(slices.Clone(groups), c.isExcepted)
			r.unready = cmp.Or(c.checkAll(counted, p.At), checkReached(p, groups), checkOpened(p))
		}
		if c.Joined {
			r.unready = cmp.Or(r.unready, checkPartitioned(p, groups))
		}
		r.describe = func() error {
			err := c.describeAll(out, p, groups)
			if err == nil && c.Wait {
				warnOfAbsences(out, p, groups)
			}
			return err
		}
		return r
	})
}

func (c *Show) isExcepted(g dial.GroupStatus) bool { return slices.Contains(c.Except, g.Name) }

// describeAll prints the status of all groups. It returns an error unless all groups are known, and
// all work, apart from those in --except.
func (c *Show) describeAll(out *print.Printer, p *dial.Processes, groups []dial.GroupStatus) error {
	all, verdicts := make([]statusLine, len(groups)), make([]verdict.Verdict, len(groups))
	for k, g := range groups {
		verdicts[k] = g.Verdict()
		all[k] = statusLine{g, verdicts[k]}
	}
	slices.SortStableFunc(all, func(a, b statusLine) int {
		return verdict.Compare(a.verdict, b.verdict)
	})
	overall := verdict.OfAll(verdicts)
	overall.Notes = notesOfUnlisted(p)
	if c.JSON {
		p.WarnOfUnlisted(out)
		printGroupsAsJSON(out, overall, all)
	} else {
		out.Line("%s %s", overall.Title, overall.Reason)
		for _, n := range overall.Notes {
			out.Line("note: %s", n.Detail)
		}
		out.Line("")
		out.Table(processTable(p, groups))
		out.Line("")
		out.Table(groupTable(all))
		if versions := oldestVersionsOfAll(groups); versions != "" {
			out.Line("\n%s %s", oldestVersionLabel, versions)
		}
		printNotesOfAll(out, groups)
	}
	fails := func(g statusLine) bool { return !g.verdict.Passes() && !c.isExcepted(g.GroupStatus) }
	if slices.ContainsFunc(all, fails) {
		return print.ErrReported
	}
	return checkReached(p, groups)
}

// notesOfUnlisted returns a note for each process that has not listed its groups, or was left out,
// so that the status may be incomplete. These notes concern no member, so their member ID is 0.
func notesOfUnlisted(p *dial.Processes) (notes []verdict.Note) {
	for _, address := range p.Asked() {
		_, err := p.List(address)
		if err == nil {
			continue
		}
		detail := fmt.Sprintf("the status leaves out the groups that run only at %s: %v", address,
			errors.Unwrap(err)) // without the address
		if errors.Is(err, dial.ErrStranger) {
			detail += "; if it belongs to this one, add it to --at"
		}
		notes = append(notes, verdict.Note{Detail: detail})
	}
	return notes
}

// checkReached returns an error if all groups of a process in --at may be missing.
func checkReached(p *dial.Processes, groups []dial.GroupStatus) error {
	if unreached := p.Unreached(groups); len(unreached) > 0 {
		return fmt.Errorf("the status lacks the groups at %s: start the process, or take it out "+
			"of --at", strings.Join(unreached, ", "))
	}
	return nil
}

func printGroupsAsJSON(out *print.Printer, overall verdict.Verdict, groups []statusLine) {
	text, _ := json.Marshal(overall) // cannot fail for these types
	out.Line(`{"groups":%d,"verdict":%s}`, len(groups), text)
	for _, g := range groups {
		var members []string
		if g.Err == nil {
			for _, id := range slices.Sorted(maps.Keys(g.Answers)) {
				members = append(members, protojson.MarshalOptions{}.Format(g.Answers[id]))
			}
		}
		name, _ := json.Marshal(g.Name)
		text, _ := json.Marshal(g.verdict)
		out.Line(`{"group":%s,"verdict":%s,"members":[%s]}`, name, text, strings.Join(members, ","))
	}
}

// processTable returns a heading, and a line for each process.
func processTable(p *dial.Processes, groups []dial.GroupStatus) [][]string {
	leads := map[string]int{}
	for _, g := range groups {
		if g.Err == nil && g.Leader != nil {
			leads[p.Routes.To(g.Leader.Address)]++
		}
	}
	table := [][]string{{"PROCESS", "GROUPS", "LEADS", "STATE"}}
	for _, address := range p.Asked() {
		list, err := p.List(address)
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
			line[3] += ", with " + print.Count(len(failed), "failed member")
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
		if g.Err == nil && g.Leader != nil {
			leader = g.Leader.Address
		}
		var kinds []string
		for _, problem := range g.verdict.Problems {
			kinds = append(kinds, problem.Kind)
		}
		slices.Sort(kinds)
		text = strings.Join(append([]string{text}, slices.Compact(kinds)...), " ")
		table = append(table, []string{g.Name, string(g.verdict.Level), leader, text})
	}
	return table
}

// printNotesOfAll prints the notes of the members. The groups of a process often have the same
// note, which gets one line.
func printNotesOfAll(out *print.Printer, groups []dial.GroupStatus) {
	type note struct{ address, detail string }
	names := map[note][]string{}
	for _, g := range groups {
		if g.Err != nil {
			continue
		}
		for _, s := range g.Answers {
			for _, detail := range s.Notes {
				n := note{s.Address, detail}
				names[n] = append(names[n], g.Name)
			}
		}
		for _, stranger := range g.Strangers() {
			n := note{raftstatus.AddressOf(g.Best, stranger.Member), stranger.Detail}
			names[n] = append(names[n], g.Name)
		}
	}
	var lines []string
	for n, names := range names {
		of := print.Count(len(names), "group")
		if len(names) == 1 {
			of = fmt.Sprintf("group %q", names[0])
		}
		lines = append(lines, fmt.Sprintf("%s, %s: note: %s", n.address, of, n.detail))
	}
	if len(lines) > 0 {
		slices.Sort(lines)
		out.Line("\n%s", strings.Join(lines, "\n"))
	}
}
