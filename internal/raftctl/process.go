package raftctl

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
)

// oneProcess has the flags of a command for one running process.
type oneProcess struct {
	connection `embed:""`
}

// use calls a function with the only address in --at.
func (c oneProcess) use(do func(ctx context.Context, p *processes, address string) error) error {
	return c.connect(func(p *processes) error {
		if len(p.At) != 1 {
			return fmt.Errorf("--at has %d addresses, want that of one process", len(p.At))
		}
		ctx, cancel := p.processContext()
		defer cancel()
		return do(ctx, p, p.At[0])
	})
}

// processContext returns a context that lasts longer than the timeout that the process gets, so
// that the process's own explanation of a timeout can still arrive.
func (c connection) processContext() (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.Background(), c.Timeout+c.patience())
}

type drainCommand struct {
	oneProcess `embed:""`
	Wait       bool `help:"Wait until all groups can do without the process, or fail at --timeout."`
}

// Help implements [kong.HelpProvider].
func (*drainCommand) Help() string {
	return "The process at --at asks for no leadership until it is resumed or restarted, even " +
		"after an error. Its members keep voting and serving. A warning names the groups that " +
		"would lose their quorum if the process stopped now, and those whose member " +
		"reports SNAPSHOT_FAILED or TRANSPORT. --wait also fails if the process would not start " +
		"again, because of its certificate files, a corrupted snapshot or an unwritable directory."
}

func (c *drainCommand) Run(out *printer) error {
	return c.use(func(_ context.Context, p *processes, address string) error {
		deadline, noteReason := time.Now().Add(p.Timeout), out.waitNotes()
		warnings, err := p.drain(address)
		for c.Wait && cmp.Or(err, warnings.obstacle) != nil && time.Now().Before(deadline) {
			noteReason(cmp.Or(err, warnings.obstacle))
			time.Sleep(waitPause)
			warnings, err = newProcesses(p.connection, p.system).drain(address)
		}
		for _, warning := range warnings.all {
			out.note("%s", warning)
		}
		if err != nil {
			return err
		}
		if c.Wait && warnings.obstacle != nil {
			return fmt.Errorf("%s is drained, but may not stop after --timeout %v: remove the "+
				"cause above, or resume it", address, p.Timeout)
		}
		out.line("%s leads no group, and asks for no leadership until it is resumed or restarted.",
			address)
		return nil
	})
}

// drain drains the process at an address once. The warnings are valid even if it returns an error.
func (p *processes) drain(address string) (stopWarnings, error) {
	ctx, cancel := p.processContext()
	defer cancel()
	led, _ := p.leadersAt(address, p.patience()/2) // a short wait, so as not to delay the drain
	obstacle, err := group.DrainAt(ctx, p.system, address, p.Timeout)
	warnings := p.warnBeforeStop(address, distantVoters(led))
	if obstacle != "" {
		warnings.addStartObstacle(address, obstacle)
	}
	if err != nil {
		return warnings, err
	}
	// Collecting the warnings may have taken seconds, and an unhealthy successor may have handed
	// the leadership back meanwhile.
	if led, err = p.leadersAt(address, p.Timeout); err != nil {
		return warnings, fmt.Errorf("%s is drained, but has not said whether it leads again; "+
			"repeat the drain with a longer --timeout: %w", address, err)
	}
	if len(led) > 0 {
		return warnings, fmt.Errorf("%s is drained, but leads %s again (%s): check the other "+
			"members with status --all, and repeat the drain", address, count(len(led), "group"),
			firstNames(slices.Sorted(maps.Keys(led))))
	}
	return warnings, nil
}

// leadersAt returns the statuses of the leaders at an address, by group. With an error, some may be
// missing.
func (p *processes) leadersAt(address string, wait time.Duration) (map[string]*raft.Status, error) {
	ctx, cancel := context.WithTimeout(context.Background(), wait)
	defer cancel()
	list, err := group.ListAt(ctx, p.system, address)
	names := list.GetNames()
	var mu sync.Mutex
	leaders := map[string]*raft.Status{}
	parallel.Each(len(names), statusesAtOnce, func(k int) {
		c, release := p.client(names[k], []string{address})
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

type resumeCommand struct {
	oneProcess `embed:""`
}

func (c *resumeCommand) Run(*printer) error {
	return c.use(func(ctx context.Context, p *processes, address string) error {
		return group.ResumeAt(ctx, p.system, address)
	})
}

type removeProcessCommand struct {
	connection `embed:""`
	Address    string `arg:"" help:"Address of the process, as in the status. It may be down."`
	IfPresent  bool   `help:"Also succeed if no group has a member there."`
}

func (c *removeProcessCommand) Run(out *printer) error {
	return c.connect(func(p *processes) error {
		if err := p.checkRemoval(c.Address); err != nil {
			return err
		}
		groups, err := p.surveyWhile(out, surveyed.maySoonHaveLeader)
		if err != nil {
			return err
		}
		isThere := func(m *raft.MemberInfo) bool { return m.Address == c.Address }
		var doubtful []string
		groups = slices.DeleteFunc(groups, func(g surveyed) bool {
			// Also check who answers at the address: a member may have moved there, and the group's
			// configuration may not show that yet.
			isUnaffected := g.err == nil && !slices.ContainsFunc(g.Best.Members, isThere) &&
				!slices.Contains(g.answering(), p.routes.To(c.Address))
			isSilent := func(m *raft.MemberInfo) bool { return g.Answers[m.Id] == nil }
			if isUnaffected && slices.ContainsFunc(g.Best.Members, isSilent) {
				doubtful = append(doubtful, g.name)
			}
			return isUnaffected
		})
		if len(doubtful) > 0 {
			out.note("%s is not in %s with a silent member, which may be that process at a former "+
				"address: %s", c.Address, count(len(doubtful), "group"), firstNames(doubtful))
		}
		if len(groups) == 0 && c.IfPresent {
			out.line("No group has a member at %s.", c.Address)
			return nil
		}
		if len(groups) == 0 {
			return fmt.Errorf("no group has a member at %s; the known processes are %s", c.Address,
				strings.Join(p.asked(), ", "))
		}
		endangered := make([]string, len(groups))
		failures := forEach(out, "removing", groups, func(k int) error {
			start := time.Now()
			err := p.remove(groups[k], c.Address)
			if err == nil && mayNeedUnhealthyVoter(groups[k].Group, isThere, time.Since(start)) {
				endangered[k] = groups[k].name
			}
			return err
		})
		endangered = slices.DeleteFunc(endangered, func(name string) bool { return name == "" })
		warnOfUnhealthyVoters(out, endangered)
		if failures > 0 {
			return fmt.Errorf("the removal has failed for %d of %s: repeat the command for these",
				failures, count(len(groups), "group"))
		}
		out.line("%s is removed from %s.", c.Address, count(len(groups), "group"))
		return nil
	})
}

// remove removes the member at an address from a group.
func (p *processes) remove(g surveyed, address string) error {
	if g.Leader == nil { // waiting for each leaderless group would take too long
		v := g.Verdict()
		return fmt.Errorf("%s %s", v.Title, v.Reason)
	}
	ctx, cancel := context.WithTimeout(context.Background(), p.Timeout)
	defer cancel()
	member := p.connectTo(g.name, g.answering())
	defer member.Disconnect()
	_, err := member.RemoveAt(ctx, address)
	return err
}
