package belonging

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// founding tracks the bootstrap of a new group. The bootstrap needs all founders (the initial
// members), so founding reports the missing founders in a log record and the problem FOUNDING.
type founding struct {
	*core.Member

	// missing lists the members that the bootstrap was waiting for at the last report.
	missing []node.ID
	// hasData is true if the log contained more than the bootstrap entry at the last report.
	hasData bool
	// isContacted is true if an existing group with the same name was contacting this member at the
	// last report.
	isContacted bool
	// hasWarned is true if the missing members have been logged as a warning.
	hasWarned bool
}

// founderDelayMax is the time within which all processes of a new group usually start. After this
// time, missing members are logged as a warning.
const founderDelayMax = 30 * time.Second

const (
	// startTimeouts is how long, in election timeouts, the initial members may take to find each
	// other before missing members are reported.
	startTimeouts = 2
	// listenTimeouts is how long, in election timeouts, a member waits for messages from an
	// existing group before it bootstraps a new group: see isDelayed.
	listenTimeouts = 4
)

// tick reports the members that the bootstrap waits for. It reports again only if the list, the
// remedy or the log level changes.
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
	case hasData:
		// Do not advise emptying the stores. A group with migrated data contains commands even
		// before its bootstrap is complete, and would lose them.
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

// describePorts returns a hint to append to a message if peers may fail to connect because the
// member listens on a different port than it advertises. Otherwise it returns "".
func (f *founding) describePorts() string {
	if f.TransportHooks.Network == nil || f.TransportHooks.Addressed == nil {
		return ""
	}
	address, bound := f.TransportHooks.Addressed.Address(), f.TransportHooks.Network.ListenAddress()
	if cause := raftstatus.DescribePorts(address, bound); cause != "" {
		return "; " + cause
	}
	return ""
}

// hearsExistingGroup reports whether an existing group with the same name has contacted this
// member. The member either ignores that group, or is still checking whether it belongs there.
func (f *founding) hearsExistingGroup() bool {
	return f.Problems.Find(raftpb.Problem_GROUP_CONFLICT) != nil ||
		f.Keeper != nil && f.Keeper.DelaysFounding(false)
}

// waitReason returns an error text that lists the members that the bootstrap waits for, with the
// remedy. It returns "" if no member is missing.
func (f *founding) waitReason() string {
	missing := f.Node.AppendMissingFounders(nil)
	if len(missing) == 0 {
		return ""
	}
	return fmt.Sprintf("the group is not founded yet: waiting for the founders %s: start them, "+
		"and open the group there; if one is gone for good, see the problem FOUNDING in the "+
		"status%s", memberNames(f.Config, missing), f.describePorts())
}

// memberNames formats member IDs as a list, with their addresses from c.Members.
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

// isDelayed reports whether a new member must not campaign yet. Its group may already exist, and
// the member must not bootstrap a second group. The member therefore first listens for messages
// from an existing group, whose members campaign at least twice within listenTimeouts.
func (f *founding) isDelayed() bool {
	isEarly := f.Clock < listenTimeouts*f.ElectionTicks()
	isListening := isEarly && f.mayHaveGrown()
	if f.Keeper != nil {
		isListening = f.Keeper.DelaysFounding(isEarly)
	}
	return !f.hasData && isListening && f.Node.Status().LastIndex == 1
}

// mayHaveGrown reports whether a member of raft.Spawn is its group's only founder, and members on
// other hosts can contact it. It needs no vote, so only their messages can show that the group
// exists. The node bootstraps no group after such a message. A transport without addresses, such as
// the one in memory, ends with the process, so its groups start at once.
func (f *founding) mayHaveGrown() bool {
	isNetwork := f.TransportHooks.Addressed != nil || f.TransportHooks.Validator != nil
	return isNetwork && len(f.Config.Members) == 1
}
