package membership

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"example.com/raftactor/internal/engine/config"
	"example.com/raftactor/internal/engine/rafterr"
	"example.com/raftactor/internal/engine/raftstatus"
	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// founding reports the founders that a new group waits for.
type founding struct {
	*core.Member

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
	if f.Keeper != nil && f.Keeper.DelaysFounding(true) && !f.hearsExistingGroup() {
		timeouts += listenTimeouts
	}
	if f.Clock < int64(timeouts*f.Config.Ticks(f.Config.ElectionTimeout)) {
		return
	}
	missing := f.Node.AppendMissingFounders(nil)
	hasData := f.Storage.Log().LastIndex() > 1
	isContacted := len(missing) > 0 && f.hearsExistingGroup()
	isLate := len(missing) > 0 && f.Clock >= f.Ticks(founderDelayMax)
	if slices.Equal(missing, f.missing) && hasData == f.hasData && isContacted == f.isContacted &&
		isLate == f.hasWarned {
		return
	}
	f.missing, f.hasData, f.isContacted, f.hasWarned = missing, hasData, isContacted, isLate
	if len(missing) == 0 {
		f.Problems.Resolve(raftpb.Problem_FOUNDING)
		return
	}
	names := memberNames(f.Config, missing)
	log := f.Logger.Info
	if isLate {
		log = f.Logger.Warn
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
	f.Problems.Report(raftpb.Problem_FOUNDING, uint64(missing[0]),
		"the group is not founded yet: it waits for the founders %s; start them. If one of them "+
			"is gone for good%s%s", names, remedy, ports)
}

// describePorts returns a further clause if Listen may keep the founders apart, or "".
func (f *founding) describePorts() string {
	if f.Transport.Network == nil || f.Transport.Addressed == nil {
		return ""
	}
	address, bound := f.Transport.Addressed.Address(), f.Transport.Network.ListenAddress()
	if cause := raftstatus.DescribePorts(address, bound); cause != "" {
		return "; " + cause
	}
	return ""
}

// hearsExistingGroup reports whether the member ignores a group of its name, or still examines one.
func (f *founding) hearsExistingGroup() bool {
	return f.Problems.Find(raftpb.Problem_GROUP_CONFLICT) != nil ||
		f.Keeper != nil && f.Keeper.DelaysFounding(false)
}

// waitReason returns the founders that requests wait for, with the remedy, or "".
func (f *founding) waitReason() string {
	missing := f.Node.AppendMissingFounders(nil)
	if len(missing) == 0 {
		return ""
	}
	return fmt.Sprintf("%s: waiting for the founders %s: start them, and open the group there; if "+
		"one is gone for good, see the problem FOUNDING in the status%s",
		rafterr.NotFoundedText, memberNames(f.Config, missing), f.describePorts())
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
	isEarly := f.Clock < listenTimeouts*f.ElectionTicks()
	return !f.hasData && f.Keeper != nil && f.Keeper.DelaysFounding(isEarly) &&
		f.Node.Status().LastIndex == 1
}
