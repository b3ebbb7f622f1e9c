package dial

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/group/verdict"
	"example.com/raftactor/internal/platform/parallel"
	"example.com/raftactor/internal/raftctl/print"
	"example.com/raftactor/internal/wire/rafterr"
)

// StatusesAtOnce limits the groups whose status is requested at a time. It is above GroupsAtOnce,
// because a status is cheap, and a busy process is slow to reply.
const StatusesAtOnce = 256

// A GroupStatus contains the statuses of a group's members, or the reason why there are none.
type GroupStatus struct {
	Name string
	// at has the addresses of the processes that have listed the group.
	at []string
	// Group is nil if Err is not.
	*verdict.Group
	Err error
	// Routes maps the addresses in the statuses to the addresses at which the members have
	// answered.
	Routes *group.Routes
}

// Discover returns the statuses of all groups, sorted by name. It starts with the groups of the
// processes in --at, then adds the groups of the processes in which their other members run, and so
// on.
func (p *Processes) Discover(out *print.Printer) (all []GroupStatus, err error) {
	isKnown := map[string]bool{}
	p.mu.Lock()
	clear(p.strangers)
	p.mu.Unlock()
	for addresses := p.At; ; addresses = p.related(all) {
		found, err := p.GroupsAt(addresses)
		if err != nil {
			return nil, err
		}
		var next []GroupStatus
		for name, at := range found {
			if !isKnown[name] {
				isKnown[name] = true
				next = append(next, GroupStatus{Name: name, at: at, Routes: p.Routes})
			}
		}
		if len(next) == 0 && len(all) == 0 {
			return nil, fmt.Errorf("no group runs at %s", strings.Join(p.At, ", "))
		}
		if len(next) == 0 {
			parallel.Each(len(all), StatusesAtOnce, func(k int) {
				// A failed member does not report its peers, so its group may have no statuses yet.
				// Ask again if more processes with that group have been found since.
				if g := &all[k]; g.Err != nil && len(found[g.Name]) > len(g.at) {
					g.at = found[g.Name]
					g.Group, g.Err = p.Statuses(g.Name, g.at)
				}
			})
			slices.SortFunc(all, func(a, b GroupStatus) int {
				return strings.Compare(a.Name, b.Name)
			})
			p.excludeStrangers(all)
			return all, nil
		}
		step := out.Progress("asking", len(next))
		parallel.Each(len(next), StatusesAtOnce, func(k int) {
			defer step()
			next[k].Group, next[k].Err = p.Statuses(next[k].Name, next[k].at)
		})
		all = append(all, next...)
	}
}

// DiscoverWhile repeats Discover while isIn is true for any group, for up to --timeout.
func (p *Processes) DiscoverWhile(
	out *print.Printer, isIn func(GroupStatus) bool,
) ([]GroupStatus, error) {
	deadline := time.Now().Add(p.Timeout)
	groups, err := p.Discover(out)
	for slices.ContainsFunc(groups, isIn) && time.Now().Before(deadline) {
		time.Sleep(WaitPause)
		groups, err = p.Discover(out)
	}
	return groups, err
}

// FailureOf returns an error if any of the processes in at has listed its member of a group as
// failed.
func (p *Processes) FailureOf(name string, at []string) error {
	for _, address := range at {
		list, _ := p.List(address)
		if k, ok := slices.BinarySearch(list.GetNames(), name); ok && list.Groups[k].Failure != "" {
			return fmt.Errorf("at %s, %w", address, rafterr.ListedFailure(list.Groups[k]))
		}
	}
	return nil
}

// Unreached returns the processes in --at that have not listed their groups, and that run no member
// of any of the groups. So all their groups are missing.
func (p *Processes) Unreached(groups []GroupStatus) []string {
	return slices.DeleteFunc(slices.Clone(p.At), func(address string) bool {
		isThere := func(m *raft.MemberInfo) bool { return m.Address == address }
		_, err := p.List(address)
		return err == nil || slices.ContainsFunc(groups, func(g GroupStatus) bool {
			return g.Err == nil && slices.ContainsFunc(g.Best.Members, isThere)
		})
	})
}

// Statuses asks the members of a group. A silent process costs one wait, not one for each group.
func (p *Processes) Statuses(name string, at []string) (*verdict.Group, error) {
	c, release := p.Client(name, at)
	defer release()
	ask := c.AskStatus
	c.AskStatus = func(ctx context.Context, member *actor.PID) (*raft.Status, error) {
		_, err := p.List(member.Address)
		if errors.Is(err, errSilent) || errors.Is(err, raft.ErrUnreachable) {
			return nil, err
		}
		return ask(ctx, member)
	}
	g, err := c.Statuses(c.Ctx)
	if err != nil {
		err = cmp.Or(p.FailureOf(name, at), err)
	}
	return g, err
}

// Verdict returns the group's verdict, even if no member has answered.
func (g GroupStatus) Verdict() verdict.Verdict {
	if g.Err != nil {
		return verdict.Disconnected(false, g.Err)
	}
	return g.Group.Verdict()
}

// MayBeOutdated is [verdict.Group.MayBeOutdated], and false if no member has answered.
func (g GroupStatus) MayBeOutdated() bool { return g.Err == nil && g.Group.MayBeOutdated() }

// IsElecting is [verdict.Group.IsElecting], and false if no member has answered.
func (g GroupStatus) IsElecting() bool { return g.Err == nil && g.Group.IsElecting() }

// MaySoonHaveLeader reports whether a group without a leader is electing one, or its members have
// yet to notice the loss of their leader.
func (g GroupStatus) MaySoonHaveLeader() bool {
	if g.Err != nil || g.Leader != nil {
		return false
	}
	isFollowing := func(s *raft.Status) bool { return s.Leader != 0 }
	answers := slices.Collect(maps.Values(g.Answers))
	return g.IsElecting() || slices.ContainsFunc(answers, isFollowing)
}

// Answering returns the addresses at which members have answered, the leader's first.
func (g GroupStatus) Answering() (addresses []string) {
	if g.Leader != nil {
		addresses = append(addresses, g.Routes.To(g.Leader.Address))
	}
	for _, id := range slices.Sorted(maps.Keys(g.Answers)) {
		if s := g.Answers[id]; s != g.Leader {
			addresses = append(addresses, g.Routes.To(s.Address))
		}
	}
	return addresses
}
