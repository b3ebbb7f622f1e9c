package dial

import (
	"context"
	"errors"
	"slices"
	"sync"

	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/platform/parallel"
	"example.com/raftactor/raftpb"
)

// A Sighting is the record that a process has of a group which is not open there.
type Sighting struct {
	Name, Address string
	ID            uint64
	// HasLeft is true if the process's member has left the group. Otherwise the process stores it.
	HasLeft bool
}

// cutClosed removes the closed groups from the list of the process at an address, and returns them.
func cutClosed(address string, list *raftpb.GroupList) (closed []Sighting) {
	names, groups := list.Names, list.Groups
	list.Names, list.Groups = nil, nil
	for k, g := range groups {
		if g.Closed {
			closed = append(closed, Sighting{Name: names[k], Address: address, ID: g.GroupId})
		} else {
			list.Names, list.Groups = append(list.Names, names[k]), append(list.Groups, g)
		}
	}
	return closed
}

// Sightings returns the closed groups of the reachable processes. While a process is down, it adds
// the groups that they have left. Otherwise those groups run here, or in a different cluster.
func (p *Processes) Sightings() (all []Sighting) {
	reachable := p.Reachable()
	isDown := func(address string) bool {
		_, err := p.List(address)
		return err != nil && !errors.Is(err, ErrStranger)
	}
	left := make([][]Sighting, len(reachable))
	if slices.ContainsFunc(p.Asked(), isDown) {
		parallel.Each(len(left), GroupsAtOnce, func(k int) { left[k] = p.leftBy(reachable[k]) })
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for k, address := range reachable {
		all = slices.Concat(all, p.closed[address], left[k])
	}
	return all
}

// leftBy returns the groups that the process at an address has left, if it still answers.
func (p *Processes) leftBy(address string) (left []Sighting) {
	ctx, cancel := context.WithTimeout(context.Background(), p.Timeout)
	defer cancel()
	list, _ := group.ListScopeAt(ctx, p.System, address, raftpb.ListGroups_LEFT)
	for k, name := range list.GetNames() {
		left = append(left, Sighting{name, address, list.Groups[k].GroupId, true})
	}
	return left
}

// Reachable returns the processes of the cluster that have listed their groups.
func (p *Processes) Reachable() []string {
	return slices.DeleteFunc(p.Asked(), func(address string) bool {
		_, err := p.List(address)
		return err != nil
	})
}

// IsDeleted reports whether a reachable process has the tombstone of the group with this ID.
func (p *Processes) IsDeleted(name string, id uint64) bool {
	if id == 0 {
		return false
	}
	ctx, cancel := context.WithTimeout(context.Background(), p.Patience())
	defer cancel()
	reachable := p.Reachable()
	answers := make([]bool, len(reachable))
	var questions sync.WaitGroup
	for k, address := range reachable {
		questions.Go(func() {
			if answers[k] = group.IsDeletedAt(ctx, p.System, address, name, id); answers[k] {
				cancel()
			}
		})
	}
	questions.Wait()
	return slices.Contains(answers, true)
}
