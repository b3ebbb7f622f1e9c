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
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group/verdict"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/internal/platform/retry"
	"example.com/raftactor/internal/raftctl/dial"
	"example.com/raftactor/internal/raftctl/print"
	"example.com/raftactor/internal/wire/rafterr"
)

// Show is the command "status".
type Show struct {
	dial.Connection        `embed:""`
	dial.ObservedSelection `embed:""`

	JSON bool `help:"Print each member's status as a line of JSON, with the verdict."`

	goal   `embed:""`
	Except []string `placeholder:"G" help:"With --all: these groups need not work."`

	Restarting string `placeholder:"ADDRESS" help:"Ignore GRAINS_UNAVAILABLE of this process."`
}

// Help implements [kong.HelpProvider].
func (*Show) Help() string {
	return "A voter does not count for the quorum if it is unreachable, has lost its data, waits " +
		"for a snapshot, lags by about four seconds, or has a disk that hangs or is full. It " +
		"counts, but cannot replace the leader, if its apply function hangs or is seconds " +
		"behind, if it has diverged, or if it has no connection to another voter. With a round " +
		"trip above three quarters of ElectionTimeout, it counts only under this leader.\n\n" +
		"With --json, a note about a process that was left out has the member 0. If no member " +
		"replies and one has failed, the only line has the verdict."
}

// Validate checks the flags. The parser calls it.
func (c *Show) Validate() error {
	if len(c.Except) > 0 && !c.All {
		return errors.New("--except needs --all")
	}
	return cmp.Or(c.Connection.Validate(), c.prepare())
}

// excuseRestarting deletes GRAINS_UNAVAILABLE from the status of the process in --restarting. That
// problem must not prevent the restart that cures it.
func (c *Show) excuseRestarting(g dial.GroupStatus) {
	if c.Restarting == "" || g.Err != nil {
		return
	}
	isExcused := func(p *raft.Problem) bool { return p.Kind == raft.Problem_GRAINS_UNAVAILABLE }
	for _, s := range g.Answers {
		if g.Routes.To(s.Address) == c.Restarting {
			s.Problems = slices.DeleteFunc(s.Problems, isExcused)
		}
	}
}

// noticeTime is how long a leader takes to notice a lost member, with the default timeouts.
const noticeTime = 3 * time.Second

// A statusReport is the result of asking the selected groups once.
type statusReport struct {
	groups []dial.GroupStatus
	// unready is the reason why --wait keeps waiting, or nil.
	unready error
	// describe prints the report, and returns an error unless the groups work.
	describe func() error
}

// checkReleases returns an error if a member is too old to run beside this release.
func (r statusReport) checkReleases() error {
	for _, g := range r.groups {
		if g.Err != nil {
			continue
		}
		for _, id := range slices.Sorted(maps.Keys(g.Answers)) {
			if err := raftstatus.CheckRelease(g.Answers[id]); err != nil {
				return err
			}
		}
	}
	return nil
}

// Run executes the command. The parser calls it.
func (c *Show) Run(out *print.Printer) error {
	return c.Connect(func(p *dial.Processes) (err error) {
		switch {
		case c.All:
			return c.printAll(out, p)
		case c.Group == "" && c.Wait:
			c.Group, err = p.AwaitOnlyGroup(out)
		case c.Group == "":
			c.Group, err = p.OnlyGroup()
		}
		if err != nil {
			return err
		}
		client, release := p.Client(c.Group, p.At)
		defer release()
		return c.print(out, client)
	})
}

// print is Run for one group.
func (c *Show) print(out *print.Printer, client *dial.GroupClient) error {
	return c.await(out, client.Timeout, func(ctx context.Context) statusReport {
		g, err := client.Statuses(ctx)
		if err != nil {
			return c.reportFailure(out, err)
		}
		one := dial.GroupStatus{Name: c.Group, Group: g, Routes: client.Routes}
		c.excuseRestarting(one)
		r := statusReport{groups: []dial.GroupStatus{one}, unready: c.check(one, client.At)}
		r.describe = func() error {
			if c.Wait && r.unready == nil {
				warnOfOutsiders(out, client, g)
			}
			return c.describe(out, g)
		}
		return r
	})
}

// await calls ask, and prints the last report. With --wait, it repeats the call until the groups
// are ready or the timeout expires. Without --wait, it asks a second time if a leader may not have
// noticed a lost member yet. It returns an error unless the groups work and, with --wait, are
// ready.
func (c *Show) await(
	out *print.Printer, timeout time.Duration, ask func(context.Context) statusReport,
) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	start := time.Now()
	r := ask(ctx)
	if !c.Wait {
		if slices.ContainsFunc(r.groups, dial.GroupStatus.MayBeOutdated) {
			time.Sleep(min(noticeTime, timeout/2) - time.Since(start))
			r = ask(context.Background())
		}
		return cmp.Or(r.checkReleases(), r.describe())
	}
	noteReason := out.WaitNotes()
	for r.unready != nil && r.checkReleases() == nil && retry.Sleep(ctx, dial.WaitPause) == nil {
		noteReason(r.unready)
		// Ignore a report that the timeout has cut short: it would blame healthy members.
		if next := ask(ctx); next.unready == nil || ctx.Err() == nil {
			r = next
		}
	}
	err := r.describe()
	if r.unready != nil {
		err = fmt.Errorf("not ready after --timeout %v: %w", timeout, r.unready)
	}
	return cmp.Or(r.checkReleases(), err)
}

// reportFailure returns the report for a group of which no member has answered. If a member is
// known to have failed, the report still includes a verdict: the summary of the group's health.
func (c *Show) reportFailure(out *print.Printer, err error) statusReport {
	if rafterr.FailureOf(err) == nil {
		return statusReport{unready: err, describe: func() error { return err }}
	}
	v, rest := verdict.Disconnected(false, err), withoutRepetitions(c.Group, err)
	return statusReport{unready: rest, describe: func() error {
		if c.JSON {
			text, _ := json.Marshal(v) // cannot fail for this type
			out.Line(`{"verdict":%s}`, text)
		} else {
			out.Line("%s %s", v.Title, v.Reason)
			adviseSkip(out, c.Group, v)
		}
		return rest
	}}
}

// describe prints the status of one group. It returns print.ErrReported unless the group works.
func (c *Show) describe(out *print.Printer, g *verdict.Group) error {
	v := g.Verdict()
	if c.JSON {
		text, _ := json.Marshal(v) // cannot fail for this type
		for _, id := range slices.Sorted(maps.Keys(g.Answers)) {
			// Add the verdict as a field of each line, because scripts expect one member per line.
			status := protojson.MarshalOptions{}.Format(g.Answers[id])
			out.Line(`%s,"verdict":%s}`, strings.TrimSuffix(status, "}"), text)
		}
	} else {
		out.Line("%s %s", v.Title, v.Reason)
		adviseSkip(out, c.Group, v)
		out.Table(memberTable(g))
		out.Line("releases of raftactor: %s", releases(g))
		if version, isVersioned := oldestVersion(g); isVersioned {
			out.Line("%s %d", oldestVersionLabel, version)
		}
		if bound := listenAddresses(g); bound != "" {
			out.Line("listening on: %s", bound)
		}
		if kept := histories(g); kept != "" {
			out.Line("history for subscribers: %s", kept)
		}
		for _, p := range v.Problems {
			out.Line("member %d: %s: %s", p.Member, p.Kind, p.Detail)
		}
		for _, n := range v.Notes {
			out.Line("member %d: note: %s", n.Member, n.Detail)
		}
		for _, id := range slices.Sorted(maps.Keys(g.Answers)) {
			if note := leadingNote(g.Answers[id]); note != "" {
				out.Line("member %d %s", id, note)
			}
			for _, t := range g.Answers[id].GetTransfers() {
				if t.From == id {
					progress := raftstatus.DescribeTransfer(t)
					out.Line("member %d has sent %s to member %d", id, progress, t.To)
				}
			}
		}
		explainSilence(out, g)
	}
	if !v.Passes() {
		return print.ErrReported
	}
	return nil
}

// releases lists each release with the IDs of the members that run it.
func releases(g *verdict.Group) string {
	return listByMembers(g, (*raft.Status).GetRelease, raftstatus.CompareReleases)
}

// listenAddresses lists the bound addresses that differ from those which the members advertise.
func listenAddresses(g *verdict.Group) string {
	return listByMembers(g, func(s *raft.Status) string {
		if s.ListenAddress == s.Address {
			return ""
		}
		return s.ListenAddress
	}, strings.Compare)
}

// histories lists the size and the oldest command of each member's history.
func histories(g *verdict.Group) string {
	return listByMembers(g, func(s *raft.Status) string {
		if s.HistoryFirstIndex == 0 {
			return ""
		}
		return fmt.Sprintf("%.1f MiB from index %d at %s", float64(s.HistoryBytes)/(1<<20),
			s.HistoryFirstIndex, time.UnixMilli(s.HistoryFirstUnixMs).UTC().Format(time.RFC3339))
	}, strings.Compare)
}

// listByMembers lists each text that is not empty, with the IDs of the members that have it.
func listByMembers(
	g *verdict.Group, textOf func(*raft.Status) string, compare func(a, b string) int,
) string {
	members := map[string][]string{}
	for _, id := range slices.Sorted(maps.Keys(g.Answers)) {
		if text := textOf(g.Answers[id]); text != "" {
			members[text] = append(members[text], fmt.Sprint(id))
		}
	}
	var all []string
	for _, text := range slices.SortedFunc(maps.Keys(members), compare) {
		all = append(all, fmt.Sprintf("%s (%s)", text, strings.Join(members[text], ", ")))
	}
	return strings.Join(all, ", ")
}

// explainSilence prints why members have not answered, as far as that is known.
func explainSilence(out *print.Printer, g *verdict.Group) {
	for _, m := range g.Best.Members {
		if cause := g.CauseOfSilence(m.Id); cause != "" {
			out.Note("member %d does not answer: %s", m.Id, cause)
		}
	}
}

// leadingNote returns a member's priority, the reason why it is unfit to lead, and whether an
// operator has made it the leader. It returns "" if none of that applies.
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
	if s.Placed {
		facts = append(facts, "leads because an operator has placed it: neither priorities nor "+
			"the balancer move this leadership")
	}
	return strings.Join(facts, ", and ")
}
