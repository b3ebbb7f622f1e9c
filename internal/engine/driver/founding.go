package driver

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"example.com/raftactor/internal/engine/config"
	"example.com/raftactor/internal/engine/rafterr"
	"example.com/raftactor/internal/engine/raftstatus"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// founding reports the founders that a new group waits for.
type founding struct {
	*core

	// missing are the founders that the founding waits for.
	missing []node.ID
	// hasData: the log had more than the founding entry at the last report.
	hasData bool
	// isContacted: an existing group was contacting the member at the last report.
	isContacted bool
	// hasWarned: the missing founders have been logged as a warning.
	hasWarned bool
}

// founderDelayMax is the time in which the processes of a new group usually start.
const founderDelayMax = 30 * time.Second

// Founders have startTimeouts election timeouts to find each other. With Join, they first listen
// for an existing group during listenTimeouts.
const startTimeouts, listenTimeouts = 2, 4

// tick reports missing founders whenever they change.
func (f *founding) tick() {
	timeouts := startTimeouts
	if f.keeper != nil && f.keeper.DelaysFounding(true) && !f.hearsExistingGroup() {
		timeouts += listenTimeouts
	}
	if f.clock < int64(timeouts*f.cfg.Ticks(f.cfg.ElectionTimeout)) {
		return
	}
	missing := f.node.AppendMissingFounders(nil)
	hasData := f.storage.Log().LastIndex() > 1
	isContacted := len(missing) > 0 && f.hearsExistingGroup()
	isLate := len(missing) > 0 && f.clock >= int64(f.cfg.Ticks(founderDelayMax))
	if slices.Equal(missing, f.missing) && hasData == f.hasData && isContacted == f.isContacted &&
		isLate == f.hasWarned {
		return
	}
	f.missing, f.hasData, f.isContacted, f.hasWarned = missing, hasData, isContacted, isLate
	if len(missing) == 0 {
		f.problems.resolve(raftpb.Problem_FOUNDING)
		return
	}
	names := memberNames(f.cfg, missing)
	log := f.logger.Info
	if isLate {
		log = f.logger.Warn
	}
	ports := f.describePorts()
	log("waiting for founders: a new group accepts commands when all of them are up"+ports,
		"missing", names)
	remedy := " and no member has data, bootstrap the group again, with empty stores. If they " +
		"all run, keep their stores, and see their own status: another group may list them"
	switch {
	case hasData: // a migrated group has commands before its founding ends
		remedy = ", remove it with raftctl members remove, or without a quorum use raftctl " +
			"recover; keep all stores"
	case isContacted:
		remedy = " or has moved, add the address of a running member to Join: a group of this " +
			"name exists, and contacts this member"
	}
	f.problems.report(raftpb.Problem_FOUNDING, uint64(missing[0]),
		"the group is not founded yet: it waits for the founders %s; start them. If one of them "+
			"is gone for good%s%s", names, remedy, ports)
}

// describePorts returns a further clause if Listen may keep the founders apart, or "".
func (f *founding) describePorts() string {
	if f.transport.Network == nil || f.transport.Addressed == nil {
		return ""
	}
	address, bound := f.transport.Addressed.Address(), f.transport.Network.ListenAddress()
	if cause := raftstatus.DescribePorts(address, bound); cause != "" {
		return "; " + cause
	}
	return ""
}

// hearsExistingGroup reports whether the member ignores a group of its name, or still examines one.
func (f *founding) hearsExistingGroup() bool {
	return f.problems.has(raftpb.Problem_GROUP_CONFLICT) ||
		f.keeper != nil && f.keeper.DelaysFounding(false)
}

// waitReason returns the founders that requests wait for, with the remedy, or "".
func (f *founding) waitReason() string {
	missing := f.node.AppendMissingFounders(nil)
	if len(missing) == 0 {
		return ""
	}
	return fmt.Sprintf("%s: waiting for the founders %s: start them, and open the group there; if "+
		"one is gone for good, see the problem FOUNDING in the status%s",
		rafterr.NotFoundedText, memberNames(f.cfg, missing), f.describePorts())
}

// memberNames lists founders with their addresses.
func memberNames(c config.Config, ids []node.ID) string {
	names := make([]string, 0, len(ids))
	for _, id := range ids {
		name := fmt.Sprint(id)
		hasID := func(m node.Member) bool { return m.ID == id }
		if k := slices.IndexFunc(c.Members, hasID); k >= 0 &&
			c.Members[k].Address != "" {
			name += " (" + c.Members[k].Address + ")"
		}
		names = append(names, name)
	}
	return strings.Join(names, ", ")
}

// isDelayed reports whether an empty founder does not campaign yet. Members of an existing group
// campaign at least twice in four election timeouts, so they contact it.
func (f *founding) isDelayed() bool {
	isEarly := f.clock < int64(listenTimeouts*f.cfg.Ticks(f.cfg.ElectionTimeout))
	return !f.hasData && f.keeper != nil && f.keeper.DelaysFounding(isEarly) &&
		f.node.Status().LastIndex == 1
}
