package raftctl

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
	"example.com/raftactor/internal/wire/rafterr"
)

// statusesAtOnce limits the groups whose status is requested at a time. It is above groupsAtOnce,
// because a status is cheap, and a busy process is slow to reply.
const statusesAtOnce = 256

// A surveyed contains the statuses of a group's members, or the reason why there are none.
type surveyed struct {
	name string
	// at has the addresses of the processes that have listed the group.
	at []string
	// Group is nil if err is not.
	*verdict.Group
	err error
	// routes maps the addresses in the statuses to the addresses at which the members have
	// answered.
	routes *group.Routes
}

// survey returns the statuses of all groups, sorted by name. It starts with the groups of the
// processes in --at, then adds the groups of the processes in which their other members run, and so
// on.
func (p *processes) survey(out *printer) (all []surveyed, err error) {
	isKnown := map[string]bool{}
	p.mu.Lock()
	clear(p.strangers)
	p.mu.Unlock()
	for addresses := p.At; ; addresses = p.related(all) {
		found, err := p.groupsAt(addresses)
		if err != nil {
			return nil, err
		}
		var next []surveyed
		for name, at := range found {
			if !isKnown[name] {
				isKnown[name] = true
				next = append(next, surveyed{name: name, at: at, routes: p.routes})
			}
		}
		if len(next) == 0 && len(all) == 0 {
			return nil, fmt.Errorf("no group runs at %s", strings.Join(p.At, ", "))
		}
		if len(next) == 0 {
			parallel.Each(len(all), statusesAtOnce, func(k int) {
				// A failed member does not report its peers, so its group may have no statuses yet. Ask again
				// if more processes with that group have been found since.
				if g := &all[k]; g.err != nil && len(found[g.name]) > len(g.at) {
					g.at = found[g.name]
					g.Group, g.err = p.statuses(g.name, g.at)
				}
			})
			slices.SortFunc(all, func(a, b surveyed) int { return strings.Compare(a.name, b.name) })
			p.excludeStrangers(all)
			return all, nil
		}
		step := out.progress("asking", len(next))
		parallel.Each(len(next), statusesAtOnce, func(k int) {
			defer step()
			next[k].Group, next[k].err = p.statuses(next[k].name, next[k].at)
		})
		all = append(all, next...)
	}
}

// surveyWhile repeats the survey while isIn is true for any group, for up to --timeout.
func (p *processes) surveyWhile(out *printer, isIn func(surveyed) bool) ([]surveyed, error) {
	deadline := time.Now().Add(p.Timeout)
	groups, err := p.survey(out)
	for slices.ContainsFunc(groups, isIn) && time.Now().Before(deadline) {
		time.Sleep(waitPause)
		groups, err = p.survey(out)
	}
	return groups, err
}

// failureOf returns an error if any of the processes in at has listed its member of a group as
// failed.
func (p *processes) failureOf(name string, at []string) error {
	for _, address := range at {
		list, _ := p.list(address)
		if k, ok := slices.BinarySearch(list.GetNames(), name); ok && list.Groups[k].Failure != "" {
			return fmt.Errorf("at %s, %w", address, rafterr.ListedFailure(list.Groups[k]))
		}
	}
	return nil
}

// unreached returns the processes in --at that have not listed their groups, and that run no member
// of any surveyed group. So all their groups are missing.
func (p *processes) unreached(groups []surveyed) []string {
	return slices.DeleteFunc(slices.Clone(p.At), func(address string) bool {
		isThere := func(m *raft.MemberInfo) bool { return m.Address == address }
		_, err := p.list(address)
		return err == nil || slices.ContainsFunc(groups, func(g surveyed) bool {
			return g.err == nil && slices.ContainsFunc(g.Best.Members, isThere)
		})
	})
}

// statuses asks the members of a group. A silent process costs one wait, not one for each group.
func (p *processes) statuses(name string, at []string) (*verdict.Group, error) {
	c, release := p.client(name, at)
	defer release()
	ask := c.status
	c.status = func(ctx context.Context, member *actor.PID) (*raft.Status, error) {
		_, err := p.list(member.Address)
		if errors.Is(err, errSilent) || errors.Is(err, raft.ErrUnreachable) {
			return nil, err
		}
		return ask(ctx, member)
	}
	g, err := c.statuses(c.ctx)
	if err != nil {
		err = cmp.Or(p.failureOf(name, at), err)
	}
	return g, err
}

// Verdict returns the group's verdict, even if no member has answered.
func (g surveyed) Verdict() verdict.Verdict {
	if g.err != nil {
		return verdict.Disconnected(false, g.err)
	}
	return g.Group.Verdict()
}

func (g surveyed) mayBeOutdated() bool { return g.err == nil && g.MayBeOutdated() }

func (g surveyed) isElecting() bool { return g.err == nil && g.IsElecting() }

// maySoonHaveLeader reports whether a group without a leader is electing one, or its members have
// yet to notice the loss of their leader.
func (g surveyed) maySoonHaveLeader() bool {
	if g.err != nil || g.Leader != nil {
		return false
	}
	isFollowing := func(s *raft.Status) bool { return s.Leader != 0 }
	answers := slices.Collect(maps.Values(g.Answers))
	return g.IsElecting() || slices.ContainsFunc(answers, isFollowing)
}

// answering returns the addresses at which members have answered, the leader's first.
func (g surveyed) answering() (addresses []string) {
	if g.Leader != nil {
		addresses = append(addresses, g.routes.To(g.Leader.Address))
	}
	for _, id := range slices.Sorted(maps.Keys(g.Answers)) {
		if s := g.Answers[id]; s != g.Leader {
			addresses = append(addresses, g.routes.To(s.Address))
		}
	}
	return addresses
}
