package raftcluster

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
)

const (
	// surveyPause is the time between two surveys. Empty founders listen for ten times as long.
	surveyPause = 200 * time.Millisecond
	// surveyTimeout is the wait for an answer.
	surveyTimeout = 500 * time.Millisecond
	// listenTime passes between an election and a new lease, so that the processes of an older
	// founding can end theirs.
	listenTime = 500 * time.Millisecond
	// conflictTime is that for which two clusters that have both run grains report it.
	conflictTime = 10 * time.Second
	// strandedTimeouts is the number of election timeouts for which a member waits for its group.
	strandedTimeouts = 6
)

// A lookout keeps the processes of one name in one cluster. The group contacts only its members,
// and has removed the founders that were away. So each process asks at its contacts, and
//
//   - adds founders that are about to found a second cluster,
//   - gives up its founding if the contacts stand for another one,
//   - gives up a founding whose voters have lost their data or, as a founder, have not returned
//     after an orderly stop, and
//   - adds its own member again after a removal.
//
// Its fields are owned by run.
type lookout struct {
	provider *Provider
	group    *group
	client   *raft.Client
	contacts []string
	founders map[uint64]string
	// hasStoppedInOrder is about the last run of this process.
	isFounder, hasStoppedInOrder bool

	// oldest is the member with the lowest ID that this process has seen. It may be a founder, of
	// which the options need not know.
	oldest *raft.MemberInfo
	// Each instant is zero while its condition does not hold: the member knows a leader; it has
	// ended its lease for another founding; it has no prospect of a leader.
	ledSince, yieldedSince, strandedSince instant
}

// An outlook is what a survey means for this process.
type outlook struct {
	allowsLease, isLeader bool
	problem               string
	// isObsolete: the member is to begin again without its data, and with join if that is set.
	isObsolete bool
	join       string
}

func newLookout(p *Provider, g *group, hasStoppedInOrder bool) *lookout {
	return &lookout{
		provider: p, group: g, client: raft.NewClient(p.cluster.ActorSystem),
		contacts: p.options.contacts(), founders: p.options.founders(),
		isFounder: p.options.founderID() != 0, hasStoppedInOrder: hasStoppedInOrder,
	}
}

// run returns when ctx ends, or when the member's data is obsolete.
func (l *lookout) run(ctx context.Context) (join string, isObsolete bool) {
	defer l.client.Close()
	var changes sync.WaitGroup
	defer changes.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	isIdle := make(chan struct{}, 1) // a slow change holds up no survey
	for isRunning := true; isRunning; isRunning = wait(ctx, l.pause(), nil) {
		s, err := l.look(ctx)
		if err != nil || l.provider.holder.isLeaving.Load() {
			continue
		}
		o := l.judge(s)
		if former := l.provider.outlook.Swap(&o); o.problem != "" &&
			(former == nil || former.problem != o.problem) {
			l.provider.logger.Warn(o.problem)
		}
		if o.isObsolete && ctx.Err() == nil {
			l.provider.logger.Warn("this member begins again without its data", "join", o.join)
			return o.join, true
		}
		select {
		case isIdle <- struct{}{}:
			changes.Go(func() {
				l.addMembers(ctx, s)
				<-isIdle
			})
		default:
		}
	}
	return "", false
}

// pause is short while a process waits for its lease.
func (l *lookout) pause() time.Duration {
	if left := l.ledSince + listenTime - now(); l.ledSince != 0 && left > 0 {
		return min(left, surveyPause)
	}
	return surveyPause
}

// look asks the contacts. While all is well, it leaves out those that have a lease in this group.
func (l *lookout) look(ctx context.Context) (survey, error) {
	own, err := l.group.Status(ctx)
	if err != nil {
		return survey{}, err
	}
	others := []string{l.oldestAddress(own)}
	if hasLeader(own) && l.provider.host.newestLease().isValid() {
		v := l.provider.router.current()
		isKnown := func(address string) bool { return v.hasLeaseAt(own, address) }
		s := l.ask(ctx, own, slices.DeleteFunc(slices.Clone(l.contacts), isKnown),
			slices.DeleteFunc(slices.Clone(others), isKnown))
		if !slices.ContainsFunc(s.all, s.isRival) {
			return s, nil
		}
	}
	for _, m := range own.Members {
		if m.Voter && !hasLeader(own) {
			others = append(others, m.Address)
		}
	}
	return l.ask(ctx, own, l.contacts, others), nil
}

func (l *lookout) oldestAddress(own *raft.Status) string {
	for _, m := range own.Members {
		if l.oldest == nil || m.Id <= l.oldest.Id {
			l.oldest = m
		}
	}
	return l.oldest.GetAddress()
}

// hasLeaseAt reports whether the member at an address has a lease that is not suspected.
func (s *state) hasLeaseAt(own *raft.Status, address string) bool {
	return slices.ContainsFunc(s.Processes, func(p process) bool {
		return !p.HasEnded && p.Suspicion == 0 &&
			memberIn(own, p.Applicant.Member).GetAddress() == address
	})
}

func (l *lookout) ask(ctx context.Context, own *raft.Status, contacts, others []string) survey {
	ctx, cancel := context.WithTimeout(ctx, surveyTimeout)
	defer cancel()
	addresses := slices.Concat(contacts, others)
	answers := make([]*raft.Status, len(addresses))
	var asking sync.WaitGroup
	for i, address := range addresses {
		if address != "" && address != own.Address && slices.Index(addresses, address) == i {
			asking.Go(func() { answers[i], _ = l.client.Status(ctx, l.memberAt(address)) })
		}
	}
	asking.Wait()
	s := survey{own: own, all: []*raft.Status{own}}
	if slices.Contains(l.contacts, own.Address) {
		s.contacts = append(s.contacts, own)
	}
	for i, answer := range answers {
		if answer == nil {
			continue
		}
		if s.all = append(s.all, answer); i < len(contacts) {
			s.contacts = append(s.contacts, answer)
		}
	}
	return s
}

func (l *lookout) memberAt(address string) *actor.PID {
	return actor.NewPID(address, raft.Name(l.group.Name(), 0))
}

func (l *lookout) judge(s survey) outlook {
	if l.ledSince = cmp.Or(l.ledSince, now()); !hasLeader(s.own) {
		l.ledSince = 0
	}
	if precedent := s.precedent(); s.isRival(precedent) {
		return l.yield(s, precedent)
	}
	l.yieldedSince = 0
	if o, isStranded := l.strand(s); isStranded {
		l.strandedSince = cmp.Or(l.strandedSince, now())
		if now()-l.strandedSince < strandedTimeouts*l.provider.options.electionTimeout() {
			return outlook{}
		}
		return o
	}
	l.strandedSince = 0
	o := outlook{
		allowsLease: l.ledSince != 0 && now()-l.ledSince >= listenTime,
		isLeader:    s.own.Role == raft.Status_LEADER,
	}
	if k := slices.IndexFunc(s.all, s.isRival); k >= 0 {
		o.problem = fmt.Sprintf("another cluster of this name runs at %s: its processes join this "+
			"one if their Join or Founders lead here; otherwise stop them", s.all[k].Address)
	}
	return o
}

// yield stops the grains of this process at once, and joins the other cluster when that works.
func (l *lookout) yield(s survey, precedent *raft.Status) outlook {
	if held := l.provider.host.newestLease(); held.isValid() {
		held.end()
		l.yieldedSince = now()
	}
	o := outlook{problem: fmt.Sprintf("another cluster of this name runs at %s, which Founders or "+
		"Join name: this process runs no grains, and joins that cluster when it has a leader",
		precedent.Address)}
	isReporting := l.yieldedSince != 0 && now()-l.yieldedSince < conflictTime && hasLeader(s.own)
	if contact := s.withLeader(precedent.GroupId); contact != nil && !isReporting {
		o.isObsolete, o.join = true, contact.Address
	}
	return o
}

// strand reports whether the member waits for a leader in vain, and what follows if that lasts.
func (l *lookout) strand(s survey) (o outlook, isStranded bool) {
	areAllUp, isAnyEmpty := s.founders(l.founders)
	switch prospect, contact := s.prospect(), s.withoutThisMember(); {
	case contact != nil:
		return outlook{isObsolete: true, join: contact.Address}, true
	case slices.ContainsFunc(s.all, hasLeader):
		return outlook{}, false
	case s.own.GroupId == 0: // it founds nothing after a contact with a group, which may have gone
		return outlook{isObsolete: true}, hasProblem(s.own, raft.Problem_INCARNATION_REJECTED)
	case prospect == lost:
		return outlook{isObsolete: true}, true
	case prospect == electing || !l.isFounder:
		return outlook{}, false
	case !areAllUp: // one may just be beginning again
		return outlook{}, l.strandedSince != 0
	// The other voters may be cut off and at work. So founders give up only if somebody has
	// restarted them all, and not after a crash.
	case l.provider.host.newestLease() == nil && (l.hasStoppedInOrder || isAnyEmpty):
		return outlook{isObsolete: true}, true
	}
	return outlook{problem: "all founders run, but they are no majority of the voters: start the " +
		"others; if those are gone for good, shut the founders down and start them again, so that " +
		"they found the cluster anew"}, true
}

// addMembers adds the guests of a survey to the group, or this member if it was removed.
func (l *lookout) addMembers(ctx context.Context, s survey) {
	via, guests := s.own, s.guests()
	if !hasLeader(s.own) {
		// A voter that had missed its removal would take its return for a demotion by an operator.
		mayReturn := isRemoved(s.own) || l.provider.host.newestLease() == nil
		if via = s.withLeader(s.own.GroupId); !mayReturn || via == nil || memberIn(via, s.own.Id) != nil {
			return
		}
		guests = []*raft.MemberInfo{{Id: s.own.Id, Address: s.own.Address}}
	}
	if len(guests) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, l.provider.options.Lease/2)
	defer cancel()
	client := raft.NewClient(l.provider.cluster.ActorSystem, l.memberAt(via.Address))
	defer client.Close()
	for _, guest := range guests {
		err := client.AddMember(ctx, raft.ID(guest.Id), guest.Address)
		l.provider.logger.Info("asked the raft group to add a member", "member", guest.Id,
			"address", guest.Address, "error", err)
	}
}
