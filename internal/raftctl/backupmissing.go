package raftctl

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/platform/parallel"
	"example.com/raftactor/raftpb"
)

// A survey finds only open groups, but a program may close an idle group, or forget to open one
// after a restart. A backup therefore also asks the processes which other groups they know. It
// names those groups in its list, and fails. The directory still gets its final name, because one
// closed group would otherwise end the rotation and the uploads of all others.

// A missingGroup is a group that exists, but that too few of the reachable processes have open.
type missingGroup struct {
	Group  string `json:"group"`
	Reason string `json:"reason"`
}

// A sighting is the record that a process has of a group which is not open there.
type sighting struct {
	name, address string
	id            uint64
	// hasLeft is true if the process's member has left the group. Otherwise the process stores it.
	hasLeft bool
}

// cutClosed removes the closed groups from the list of the process at an address, and returns them.
func cutClosed(address string, list *raftpb.GroupList) (closed []sighting) {
	names, groups := list.Names, list.Groups
	list.Names, list.Groups = nil, nil
	for k, g := range groups {
		if g.Closed {
			closed = append(closed, sighting{name: names[k], address: address, id: g.GroupId})
		} else {
			list.Names, list.Groups = append(list.Names, names[k]), append(list.Groups, g)
		}
	}
	return closed
}

// cutHalfOpen removes the groups that cannot be copied because some of their processes run without
// them, and returns those as missing. A partition of durable grains stays, and fails the backup:
// see [withAllPartitions].
func (p *processes) cutHalfOpen(groups []surveyed) (rest []surveyed, missing []missingGroup) {
	for _, g := range groups {
		at := p.withholding(g)
		if len(at) == 0 || partitionName.MatchString(g.name) {
			rest = append(rest, g)
			continue
		}
		reason := "it has no quorum, and is not open at " + strings.Join(at, ", ")
		missing = append(missing, missingGroup{g.name, reason})
	}
	return rest, missing
}

// withholding returns the reachable processes that lack their voter of a group. It returns none if
// the group can be copied without them, or if a member has failed, which the backup must report.
func (p *processes) withholding(g surveyed) (at []string) {
	if g.err != nil {
		return nil
	}
	voters := 0
	for _, m := range g.Best.Members {
		if g.HasFailed(m.Id) {
			return nil
		}
		if !m.Voter {
			continue
		}
		voters++
		if address := g.routes.To(m.Address); g.Answers[m.Id] == nil && p.lacks(address, g.name) {
			at = append(at, address)
		}
	}
	// For an election timeout, the open members still name a leader that has no quorum.
	if _, err := g.backupSources(); err == nil && voters-len(at) > voters/2 {
		return nil
	}
	return at
}

// lacks reports whether a process has listed its open groups, and a name is not among them.
func (p *processes) lacks(address, name string) bool {
	list, err := p.list(address)
	_, isListed := slices.BinarySearch(list.GetNames(), name)
	return err == nil && !isListed
}

// missingGroups returns the groups that a reachable process knows, apart from the deleted ones and
// those with the given names. The result is sorted.
func (p *processes) missingGroups(besides []string) []missingGroup {
	isIgnored := map[string]bool{}
	for _, name := range besides {
		isIgnored[name] = true
	}
	all := slices.DeleteFunc(p.sightings(), func(s sighting) bool { return isIgnored[s.name] })
	isDeleted := make([]bool, len(all))
	parallel.Each(len(all), groupsAtOnce, func(k int) {
		isDeleted[k] = p.isDeleted(all[k].name, all[k].id)
	})
	storedAt, left := map[string][]string{}, map[string][]string{}
	for k, s := range all {
		switch {
		case isDeleted[k]:
		case s.hasLeft:
			left[s.name] = append(left[s.name], s.address)
		default:
			storedAt[s.name] = append(storedAt[s.name], s.address)
		}
	}
	reasons := map[string]string{}
	for name, at := range left {
		reasons[name] = fmt.Sprintf("it has left %s, and may run only in a process that is down",
			strings.Join(at, ", "))
	}
	for name, at := range storedAt {
		reasons[name] = fmt.Sprintf("stored at %s, but not open", strings.Join(at, ", "))
	}
	var missing []missingGroup
	for _, name := range slices.Sorted(maps.Keys(reasons)) {
		missing = append(missing, missingGroup{name, reasons[name]})
	}
	return missing
}

// sightings returns the closed groups of the reachable processes. While a process is down, it adds
// the groups that they have left. Otherwise those groups run here, or in a different cluster.
func (p *processes) sightings() (all []sighting) {
	reachable := p.reachable()
	isDown := func(address string) bool {
		_, err := p.list(address)
		return err != nil && !errors.Is(err, errStranger)
	}
	left := make([][]sighting, len(reachable))
	if slices.ContainsFunc(p.asked(), isDown) {
		parallel.Each(len(left), groupsAtOnce, func(k int) { left[k] = p.leftBy(reachable[k]) })
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for k, address := range reachable {
		all = slices.Concat(all, p.closed[address], left[k])
	}
	return all
}

// leftBy returns the groups that the process at an address has left, if it still answers.
func (p *processes) leftBy(address string) (left []sighting) {
	ctx, cancel := context.WithTimeout(context.Background(), p.Timeout)
	defer cancel()
	list, _ := group.ListScopeAt(ctx, p.system, address, raftpb.ListGroups_LEFT)
	if list.GetScope() != raftpb.ListGroups_LEFT {
		return nil
	}
	for k, name := range list.Names {
		left = append(left, sighting{name, address, list.Groups[k].GroupId, true})
	}
	return left
}

// reachable returns the processes of the cluster that have listed their groups.
func (p *processes) reachable() []string {
	return slices.DeleteFunc(p.asked(), func(address string) bool {
		_, err := p.list(address)
		return err != nil
	})
}

// unchecked returns the reachable processes that do not report their closed groups: those of 0.11.
func (p *processes) unchecked() []string {
	return slices.DeleteFunc(p.reachable(), func(address string) bool {
		list, _ := p.list(address)
		return list.Scope == raftpb.ListGroups_STORED
	})
}

// isDeleted reports whether a reachable process has the tombstone of the group with this ID.
func (p *processes) isDeleted(name string, id uint64) bool {
	if id == 0 {
		return false
	}
	ctx, cancel := context.WithTimeout(context.Background(), p.patience())
	defer cancel()
	reachable := p.reachable()
	answers := make([]bool, len(reachable))
	var questions sync.WaitGroup
	for k, address := range reachable {
		questions.Go(func() {
			if answers[k] = group.IsDeletedAt(ctx, p.system, address, name, id); answers[k] {
				cancel()
			}
		})
	}
	questions.Wait()
	return slices.Contains(answers, true)
}

// reportMissing prints each reason once, with its groups.
func reportMissing(out *printer, missing []missingGroup) {
	names := map[string][]string{} // by reason
	for _, m := range missing {
		names[m.Reason] = append(names[m.Reason], strconv.Quote(m.Group))
	}
	for _, reason := range slices.Sorted(maps.Keys(names)) {
		out.note("the backup lacks %s: %s", strings.Join(names[reason], ", "), reason)
	}
}

// withAllPartitions adds an element with an error for each partition of durable grains that groups
// lacks. Partitions from different backups do not fit together, so an older backup cannot fill that
// gap, and the backup must not count as complete. For the same reason, withAllPartitions returns an
// error if except has only some of the partitions.
func withAllPartitions(groups []surveyed, except []string) ([]surveyed, error) {
	isPresent, counts := map[string]bool{}, map[string]uint64{}
	for _, g := range groups {
		isPresent[g.name] = true
		if parts := partitionName.FindStringSubmatch(g.name); parts != nil {
			counts[parts[1]], _ = strconv.ParseUint(parts[2], 10, 16)
		}
	}
	absent := errors.New("no process has it open: start its processes, or add them to --at")
	for _, cluster := range slices.Sorted(maps.Keys(counts)) {
		for k := range counts[cluster] {
			name := fmt.Sprintf("%s.durable.%d-of-%d", cluster, k, counts[cluster])
			if slices.Contains(except, name) {
				return nil, fmt.Errorf("--except has %q, but partitions of durable grains can "+
					"only be restored together: name all of them or none", name)
			}
			if !isPresent[name] {
				groups = append(groups, surveyed{name: name, err: absent})
			}
		}
	}
	return groups, nil
}
