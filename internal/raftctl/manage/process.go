package manage

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/platform/parallel"
	"example.com/raftactor/internal/raftctl/dial"
	"example.com/raftactor/internal/raftctl/print"
)

// oneProcess has the flags of a command for one running process.
type oneProcess struct {
	dial.Connection `embed:""`
}

// use calls a function with the only address in --at.
func (c oneProcess) use(
	do func(ctx context.Context, p *dial.Processes, address string) error,
) error {
	return c.Connect(func(p *dial.Processes) error {
		if len(p.At) != 1 {
			return fmt.Errorf("--at has %d addresses, want that of one process", len(p.At))
		}
		ctx, cancel := processContext(p)
		defer cancel()
		return do(ctx, p, p.At[0])
	})
}

// processContext returns a context that lasts longer than the timeout that the process gets, so
// that the process's own explanation of a timeout can still arrive.
func processContext(p *dial.Processes) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.Background(), p.Timeout+p.Patience())
}

// Drain is the command "process drain".
type Drain struct {
	oneProcess `embed:""`
	Wait       bool `help:"Wait until all groups can do without the process, or fail at --timeout."`
}

// Help implements [kong.HelpProvider].
func (*Drain) Help() string {
	return "The process at --at asks for no leadership until it is resumed or restarted, even " +
		"after an error. Its members keep voting and serving. A warning names the groups that " +
		"would lose their quorum if the process stopped now, and those whose member " +
		"reports SNAPSHOT_FAILED or TRANSPORT. --wait also fails if the process would not start " +
		"again, because of its certificate files, a corrupted snapshot or an unwritable directory."
}

// Run executes the command. The parser calls it.
func (c *Drain) Run(out *print.Printer) error {
	return c.use(func(_ context.Context, p *dial.Processes, address string) error {
		deadline, noteReason := time.Now().Add(p.Timeout), out.WaitNotes()
		warnings, err := drain(p, address)
		for c.Wait && cmp.Or(err, warnings.obstacle) != nil && time.Now().Before(deadline) {
			noteReason(cmp.Or(err, warnings.obstacle))
			time.Sleep(dial.WaitPause)
			warnings, err = drain(p.Fresh(), address)
		}
		for _, warning := range warnings.all {
			out.Note("%s", warning)
		}
		if err != nil {
			return err
		}
		if c.Wait && warnings.obstacle != nil {
			return fmt.Errorf("%s is drained, but may not stop after --timeout %v: remove the "+
				"cause above, or resume it", address, p.Timeout)
		}
		out.Line("%s leads no group, and asks for no leadership until it is resumed or restarted.",
			address)
		return nil
	})
}

// drain drains the process at an address once. The warnings are valid even if it returns an error.
func drain(p *dial.Processes, address string) (stopWarnings, error) {
	ctx, cancel := processContext(p)
	defer cancel()
	led, _ := leadersAt(p, address, p.Patience()/2) // a short wait, so as not to delay the drain
	obstacle, err := group.DrainAt(ctx, p.System, address, p.Timeout)
	warnings := warnBeforeStop(p, address, distantVoters(led))
	if obstacle != "" {
		warnings.addStartObstacle(address, obstacle)
	}
	if err != nil {
		return warnings, err
	}
	// Collecting the warnings may have taken seconds, and an unhealthy successor may have handed
	// the leadership back meanwhile.
	if led, err = leadersAt(p, address, p.Timeout); err != nil {
		return warnings, fmt.Errorf("%s is drained, but has not said whether it leads again; "+
			"repeat the drain with a longer --timeout: %w", address, err)
	}
	if len(led) > 0 {
		return warnings, fmt.Errorf("%s is drained, but leads %s again (%s): check the other "+
			"members with status --all, and repeat the drain", address,
			print.Count(len(led), "group"),
			print.FirstNames(slices.Sorted(maps.Keys(led))))
	}
	return warnings, nil
}

// leadersAt returns the statuses of the leaders at an address, by group. With an error, some may be
// missing.
func leadersAt(
	p *dial.Processes, address string, wait time.Duration,
) (map[string]*raft.Status, error) {
	ctx, cancel := context.WithTimeout(context.Background(), wait)
	defer cancel()
	list, err := group.ListAt(ctx, p.System, address)
	names := list.GetNames()
	var mu sync.Mutex
	leaders := map[string]*raft.Status{}
	parallel.Each(len(names), dial.StatusesAtOnce, func(k int) {
		c, release := p.Client(names[k], []string{address})
		defer release()
		s, err := c.Status(ctx, group.MembersAt(names[k], address)[0])
		if err == nil && s.Role == raft.Status_LEADER {
			mu.Lock()
			defer mu.Unlock()
			leaders[names[k]] = s
		}
	})
	return leaders, cmp.Or(err, ctx.Err())
}

// Resume is the command "process resume".
type Resume struct {
	oneProcess `embed:""`
}

// Run executes the command. The parser calls it.
func (c *Resume) Run(*print.Printer) error {
	return c.use(func(ctx context.Context, p *dial.Processes, address string) error {
		return group.ResumeAt(ctx, p.System, address)
	})
}

// RemoveProcess is the command "process remove".
type RemoveProcess struct {
	dial.Connection `embed:""`
	Address         string `arg:"" help:"Address of the process, as in the status. It may be down."`
	IfPresent       bool   `help:"Also succeed if no group has a member there."`
}

// Run executes the command. The parser calls it.
func (c *RemoveProcess) Run(out *print.Printer) error {
	return c.Connect(func(p *dial.Processes) error {
		if err := p.CheckRemoval(c.Address); err != nil {
			return err
		}
		groups, err := p.DiscoverWhile(out, dial.GroupStatus.MaySoonHaveLeader)
		if err != nil {
			return err
		}
		isThere := func(m *raft.MemberInfo) bool { return m.Address == c.Address }
		var doubtful []string
		groups = slices.DeleteFunc(groups, func(g dial.GroupStatus) bool {
			// Also check who answers at the address: a member may have moved there, and the group's
			// configuration may not show that yet.
			isUnaffected := g.Err == nil && !slices.ContainsFunc(g.Best.Members, isThere) &&
				!slices.Contains(g.Answering(), p.Routes.To(c.Address))
			isSilent := func(m *raft.MemberInfo) bool { return g.Answers[m.Id] == nil }
			if isUnaffected && slices.ContainsFunc(g.Best.Members, isSilent) {
				doubtful = append(doubtful, g.Name)
			}
			return isUnaffected
		})
		if len(doubtful) > 0 {
			out.Note("%s is not in %s with a silent member, which may be that process at a former "+
				"address: %s", c.Address, print.Count(len(doubtful), "group"),
				print.FirstNames(doubtful))
		}
		if len(groups) == 0 && c.IfPresent {
			out.Line("No group has a member at %s.", c.Address)
			return nil
		}
		if len(groups) == 0 {
			return fmt.Errorf("no group has a member at %s; the known processes are %s", c.Address,
				strings.Join(p.Asked(), ", "))
		}
		endangered := make([]string, len(groups))
		failures := dial.ForEach(out, "removing", groups, func(k int) error {
			start := time.Now()
			err := removeMemberAt(p, groups[k], c.Address)
			if err == nil && mayNeedUnhealthyVoter(groups[k].Group, isThere, time.Since(start)) {
				endangered[k] = groups[k].Name
			}
			return err
		})
		endangered = slices.DeleteFunc(endangered, func(name string) bool { return name == "" })
		warnOfUnhealthyVoters(out, endangered)
		if failures > 0 {
			return fmt.Errorf("the removal has failed for %d of %s: repeat the command for these",
				failures, print.Count(len(groups), "group"))
		}
		out.Line("%s is removed from %s.", c.Address, print.Count(len(groups), "group"))
		return nil
	})
}

// removeMemberAt removes the member at an address from a group.
func removeMemberAt(p *dial.Processes, g dial.GroupStatus, address string) error {
	if g.Leader == nil { // waiting for each leaderless group would take too long
		v := g.Verdict()
		return fmt.Errorf("%s %s", v.Title, v.Reason)
	}
	ctx, cancel := context.WithTimeout(context.Background(), p.Timeout)
	defer cancel()
	member := p.ConnectTo(g.Name, g.Answering())
	defer member.Disconnect()
	_, err := member.RemoveAt(ctx, address)
	return err
}
