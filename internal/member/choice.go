package member

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/contract/keeper"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/internal/platform/retry"
	"example.com/raftactor/node"
)

const (
	// strangersMax limits how many senders from groups that it has not chosen a member tracks.
	strangersMax = 64
	// strangerAge is how long the member remembers a sender from a group that it has not chosen, after
	// the sender's last message.
	strangerAge = 15 * time.Second
)

// A choice decides which group a member follows until it has a group id. An empty node follows any
// A choice decides which group a member follows until it has a group id. An empty node follows any
// leader, and a different group with the same name may still list a member with this ID at this
// address. So a member with contacts (Join and Founders) chooses the group that answers there, and
// only that group's messages reach the node. The sender of any other message is a stranger, whose
// status [options.classify] examines. If no contact answers, a stranger's group may be chosen.
//
// It is safe for concurrent use.
type choice struct {
	member  *Member
	options options
	// onAccepted is called with the address of a stranger that turns out to belong to the member's
	// group, because the stranger's next message may not come soon. It is set before the member
	// starts.
	onAccepted func(address string)

	mu sync.Mutex
	// Guarded by mu.

	// chosen is the id of the chosen group, in the form of Status.GroupId, or zero.
	chosen uint64
	// hasAnswered is true if a member of some group has answered at an address in Join or Founders
	// since this member's start.
	hasAnswered bool
	// waiting lists the members at the addresses in Join and Founders that were seen running without a
	// group. Entries are never removed, so a lost reply changes no decision.
	waiting map[raft.ID]bool
	// sameFounding is the id of a group that was founded with the member's Founders, or zero.
	sameFounding uint64
	// source is the group whose entries the member has received since the start, or zero.
	source    node.GroupID
	strangers map[string]*stranger // by address
	// isExamining is true while a goroutine runs examine.
	isExamining bool
}

// A stranger is the sender of a message from a group that the member has not chosen.
type stranger struct {
	group uint64 // in the form of Status.GroupId
	// first and last are the arrival times of the stranger's first and latest message.
	first, last time.Time
	standing    standing
}

func newChoice(m *Member, cfg Config) *choice {
	return &choice{
		member: m, options: optionsOf(cfg),
		waiting: map[raft.ID]bool{}, strangers: map[string]*stranger{},
	}
}

// screen implements [keeper.Keeper.Screen].
func (c *choice) screen(a keeper.Arrival) keeper.Admission {
	if len(c.options.contacts) == 0 {
		return keeper.Admit // no Join or Founders, so any group is accepted
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	isContact := slices.Contains(c.options.contacts, a.From)
	switch {
	case a.Message == nil:
		return admitIf(c.strangers[a.From] == nil)
	case a.Message.Head().Group == 0: // a founder, or a member that joins
		return admitIf(!a.IsEmpty || isContact && !c.hasOpenStranger())
	}
	group := a.Message.Head().Group
	if c.chosen == 0 && isContact {
		c.chosen, c.hasAnswered = raftstatus.PublicGroupID(group), true
	}
	// The logs of two groups must never mix. So the group whose entries the member already stores
	// takes precedence over the group that the options point to.
	source := cmp.Or(c.source, a.LogGroup)
	isChosen := raftstatus.PublicGroupID(group) == c.chosen
	fitsLog := a.IsEmpty || source == 0 || group == source.Successor(uint32(group>>32))
	switch {
	case isChosen && fitsLog, !a.IsEmpty && group == source:
		delete(c.strangers, a.From)
		switch a.Message.(type) {
		case *node.AppendEntries, *node.InstallSnapshot:
			c.source = group
		}
		return keeper.Admit
	case !fitsLog:
		return keeper.Reject
	}
	return c.recordStranger(a.From, raftstatus.PublicGroupID(group))
}

func admitIf(isAdmitted bool) keeper.Admission {
	if isAdmitted {
		return keeper.Admit
	}
	return keeper.Drop
}

// recordStranger records a message from a group that the member has not chosen, and starts examine
// unless it is running. It returns what to do with the message. The caller holds mu.
func (c *choice) recordStranger(address string, group uint64) keeper.Admission {
	s := c.strangers[address]
	if s == nil && len(c.strangers) == strangersMax {
		return keeper.Reject
	}
	if s == nil || s.group != group {
		s = &stranger{group: group, first: time.Now()}
		c.strangers[address] = s
	}
	s.last = time.Now()
	if !c.isExamining {
		c.isExamining = true
		go c.examine(c.member.Running())
	}
	if s.standing == foreign || s.standing == ambiguous {
		return keeper.Reject
	}
	return keeper.Drop
}

// sourceID returns the id, in the form of Status.GroupId, of the group whose entries the member has
// received since the start, or zero.
func (c *choice) sourceID() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.source == 0 {
		return 0
	}
	return raftstatus.PublicGroupID(c.source)
}

// delaysFounding reports whether the member must not bootstrap a group yet, because an existing
// group has contacted it and may turn out to be its own.
func (c *choice) delaysFounding() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.hasOpenStranger()
}

// mayHaveGroup reports whether the member has chosen a group, or has been contacted by a group that
// may turn out to be its own.
func (c *choice) mayHaveGroup() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.chosen != 0 || c.hasOpenStranger()
}

// hasOpenStranger reports whether any sender in strangers may still turn out to belong to the
// member's group. The caller holds mu.
func (c *choice) hasOpenStranger() bool {
	for _, s := range c.strangers {
		if s.standing != foreign {
			return true
		}
	}
	return false
}

// choose updates the chosen group from the statuses of the contacts, which may be nil, and returns
// its id. It also reports whether any of those contacts belongs to a group.
func (c *choice) choose(answers ...*raft.Status) (chosen uint64, isAnswered bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	groups := c.member.foundedGroups(answers)
	if len(groups) > 0 {
		c.chosen, c.hasAnswered = c.options.best(groups, c.chosen).GroupId, true
	}
	return c.chosen, len(groups) > 0
}

// examine repeatedly asks the senders in strangers for their status, to find out whether they
// belong to the member's group. It returns when none is left, or the member has a group.
func (c *choice) examine(ctx context.Context) {
	for range retry.Attempts(ctx, group.PauseMin, group.PauseMax) {
		addresses := c.remainingStrangers()
		if len(addresses) == 0 {
			return
		}
		contacts := c.options.contacts
		answers := c.member.statusesAt(slices.Concat(contacts, addresses))
		for k, address := range addresses {
			if c.classify(address, answers[len(contacts)+k], answers[:len(contacts)]) {
				c.onAccepted(address)
			}
		}
	}
}

// remainingStrangers prunes c.strangers, and returns the remaining addresses. It removes a
// [stranger] that has sent nothing for strangerAge, and all strangers once the member has a group
// id. If no stranger is left, it clears isExamining, because examine then returns.
func (c *choice) remainingStrangers() []string {
	hasGroup := c.member.ownStatus().GetGroupId() != 0
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.strangers, func(_ string, s *stranger) bool {
		return hasGroup || time.Since(s.last) > strangerAge
	})
	c.isExamining = len(c.strangers) > 0
	return slices.Collect(maps.Keys(c.strangers))
}

// classify decides whether the sender at address belongs to the member's group, and reports whether
// it has just been accepted. The sender's status and the contacts' statuses may be nil.
func (c *choice) classify(address string, status *raft.Status, contacts []*raft.Status) bool {
	own := c.member.ownStatus()
	chosen, isAnswered := c.choose(contacts...)
	hasSameFounding := !isAnswered && c.member.hasSameFounding(status)
	c.mu.Lock()
	defer c.mu.Unlock()
	if hasSameFounding {
		c.sameFounding = status.GroupId
	}
	s := c.strangers[address]
	if s == nil || own == nil {
		return false
	}
	if status.GetGroupId() != s.group {
		status = nil
	}
	for _, contact := range contacts {
		if isWaiting(contact) {
			c.waiting[raft.ID(contact.Id)] = true
		}
	}
	before := s.standing
	switch {
	case s.group == chosen:
		s.standing = accepted
	case isAnswered, before == foreign && status == nil:
		s.standing = foreign
	default:
		s.standing = c.options.classify(evidence{
			own: own, stranger: status, waiting: c.waiting, hasAnswered: c.hasAnswered,
			hasSameFounding: s.group == c.sameFounding, waited: time.Since(s.first),
		})
	}
	if s.standing == accepted {
		c.chosen = s.group
	}
	return s.standing == accepted && before != accepted
}
