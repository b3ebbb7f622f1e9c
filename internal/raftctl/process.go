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
	"example.com/raftactor/internal/parallel"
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
		// Wait longer than the process does, so that its reason for a timeout arrives.
		ctx, cancel := context.WithTimeout(context.Background(), p.Timeout+p.patience())
		defer cancel()
		return do(ctx, p, p.At[0])
	})
}

type drainCommand struct {
	oneProcess `embed:""`
}

// Help implements [kong.HelpProvider].
func (*drainCommand) Help() string {
	return "The process at --at asks for no leadership until it is resumed or restarted, also " +
		"after an error. Its members keep voting and serving. A warning names the groups that " +
		"would lose their majority if the process stopped now, and those whose member " +
		"reports SNAPSHOT_FAILED or TRANSPORT."
}

func (c *drainCommand) Run(out *printer) error {
	return c.use(func(ctx context.Context, p *processes, address string) error {
		led, _ := p.leadersAt(address, p.patience()/2) // it must not hold up the drain
		err := group.DrainAt(ctx, p.system, address, p.Timeout)
		p.warnBeforeStop(out, address, distantVoters(led))
		if err != nil {
			return err
		}
		// The warnings may have taken seconds, in which a sick successor gives the leadership back.
		if led, err = p.leadersAt(address, p.Timeout); err != nil {
			return fmt.Errorf("%s is drained, but has not said whether it leads again; repeat "+
				"the drain with a longer --timeout: %w", address, err)
		}
		if len(led) > 0 {
			return fmt.Errorf("%s is drained, but leads %s again (%s): check the other members "+
				"with status --all, and repeat the drain", address, count(len(led), "group"),
				firstNames(slices.Sorted(maps.Keys(led))))
		}
		out.line("%s leads no group, and asks for no leadership until it is resumed or restarted.",
			address)
		return nil
	})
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
}

func (c *removeProcessCommand) Run(out *printer) error {
	return c.connect(func(p *processes) error {
		groups, err := p.survey(out)
		if err != nil {
			return err
		}
		isThere := func(m *raft.MemberInfo) bool { return m.Address == c.Address }
		var doubtful []string
		groups = slices.DeleteFunc(groups, func(g surveyed) bool {
			isUnaffected := g.err == nil && !slices.ContainsFunc(g.Best.Members, isThere) &&
				!slices.Contains(g.answering(), c.Address) // the group may not know of a move yet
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
		if len(groups) == 0 {
			return fmt.Errorf("no group has a member at %s; the known processes are %s", c.Address,
				strings.Join(p.asked(), ", "))
		}
		endangered := make([]string, len(groups))
		failures := forEach(out, "removing", groups, func(k int) error {
			start := time.Now()
			err := p.remove(groups[k], c.Address)
			if err == nil && mayNeedSickVoter(groups[k].Group, isThere, time.Since(start)) {
				endangered[k] = groups[k].name
			}
			return err
		})
		endangered = slices.DeleteFunc(endangered, func(name string) bool { return name == "" })
		warnOfSickVoters(out, endangered)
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
	if g.Leader == nil { // to wait for each such group would take long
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
