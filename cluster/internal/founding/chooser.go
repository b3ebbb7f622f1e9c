package founding

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/lease"
	"example.com/raftactor/cluster/internal/roster"
	"example.com/raftactor/cluster/internal/routing"
	"example.com/raftactor/cluster/internal/voters"
	"example.com/raftactor/internal/observe/raftstatus"
)

const (
	// roundPause is the time between two rounds of questions. An empty founder waits four election
	// timeouts for an existing cluster to contact it, which by default is ten times as long.
	roundPause = 200 * time.Millisecond
	// FounderIDMax is the highest ID that the chooser assumes to belong to a founder. A member that
	// joins without an ID in its options gets a higher ID.
	FounderIDMax = 3
)

// Config describes a member to a [Chooser].
type Config struct {
	Group  *roster.Group
	Router *routing.Router
	Logger *slog.Logger
	// Latest receives each decision.
	Latest *atomic.Pointer[Decision]

	// Contacts lists the addresses in Founders and Join. Founders maps the founders' IDs to their
	// addresses.
	Contacts []string
	Founders map[uint64]string
	// HasStoppedInOrder is true if the previous run of this process has shut down cleanly.
	IsFounder, HasStoppedInOrder bool

	LeaseDuration, ElectionTimeout time.Duration
	// Timeout limits the wait for an answer. It is also the delay between an election and a new
	// lease, which gives the processes of an older founding time to end their leases.
	Timeout time.Duration

	// StoreFounder stores the address of a founder for later starts. StoredFounder is the last
	// stored address, or "".
	StoreFounder  func(address string)
	StoredFounder string
	// NewestLease returns nil before the first lease of the process.
	NewestLease func() *lease.Lease
	// IsLeaving reports whether the process is closing.
	IsLeaving func() bool
	// AnnounceTo is called in each round, with the address of a contact that must learn of this
	// process's durable grains, or with "". It must not wait for that contact.
	AnnounceTo func(ctx context.Context, address string)
}

// A Chooser chooses the founding that this process follows. It keeps the processes with the same
// cluster name from splitting into two clusters. The Raft group cannot prevent that: it contacts
// only its members, and it removes founders that are down, so they could bootstrap a second group
// when they return. Each process therefore asks its contacts (the addresses in Founders and Join)
// for their status regularly. Depending on their answers, it
//
//   - adds the founders that are about to bootstrap a second cluster to its group,
//   - announces its durable grains to those founders, if its group has no leader to add them,
//   - abandons its group if the contacts belong to a different one,
//   - abandons its group if the voters have lost their data or, in a founder, if the voters have
//     not returned after an orderly stop, and
//   - adds its own member again after a removal.
//
// A founding is one bootstrap of the group, and is identified by its group ID. A rival is a member
// of a different founding. The fields are owned by Run.
type Chooser struct {
	Config
	client *raft.Client

	// founder is the address of a founder that this process has seen, or "". It serves as a contact
	// if the options name no founder.
	founder string
	// Each of these is the instant since which a condition has held, or zero. ledSince: the member
	// knows a leader. rivalSince: a member of a different founding answers. yieldedSince: the
	// process has ended its lease in favor of that founding. strandedSince: the member waits for a
	// leader in vain.
	ledSince, rivalSince, yieldedSince, strandedSince clock.Instant
	// superior is the group ID of a founding that has taken precedence over this one, or zero.
	// Leases of that founding may last until yieldsUntil.
	superior    uint64
	yieldsUntil clock.Instant
}

// NewChooser returns a chooser. The caller must call [Chooser.Run], which releases its resources.
func NewChooser(config Config) *Chooser {
	return &Chooser{
		Config: config, client: raft.NewClient(config.Router.System),
		founder: config.StoredFounder,
	}
}

// Run asks the contacts until ctx ends or the member's data is obsolete. join is then the
// address of the cluster to join, if there is one.
func (c *Chooser) Run(ctx context.Context) (join string, isObsolete bool) {
	defer c.client.Close()
	var changes sync.WaitGroup
	defer changes.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	isIdle := make(chan struct{}, 1) // a slow membership change must not delay the rounds
	for isRunning := true; isRunning; isRunning = clock.Wait(ctx, c.pause(), nil) {
		a, err := c.askContacts(ctx)
		if err != nil || c.IsLeaving() {
			continue
		}
		c.AnnounceTo(ctx, a.uninformed())
		d := c.decide(a)
		if former := c.Latest.Swap(&d); d.Problem != "" &&
			(former == nil || former.Problem != d.Problem) {
			c.Logger.Warn(d.Problem)
		}
		if d.isObsolete && ctx.Err() == nil {
			level := slog.LevelWarn
			if a.own.GroupId == 0 { // an empty member has no data to lose
				level = slog.LevelInfo
			}
			c.Logger.Log(ctx, level, "this member begins again without its data",
				"join", d.join)
			return d.join, true
		}
		select {
		case isIdle <- struct{}{}:
			changes.Go(func() {
				c.addMembers(ctx, a)
				<-isIdle
			})
		default:
		}
	}
	return "", false
}

// pause returns the time until the next round. It is shortened so that a round begins as soon as
// the process may ask for its lease.
func (c *Chooser) pause() time.Duration {
	if left := c.ledSince + c.Timeout - clock.Now(); c.ledSince != 0 && left > 0 {
		return min(left, roundPause)
	}
	return roundPause
}

// askContacts runs one round. While this process has a leader and a lease, and sees no rival, it
// skips the contacts that hold a lease in its own group.
func (c *Chooser) askContacts(ctx context.Context) (answers, error) {
	own, err := c.Group.Status(ctx)
	if err != nil {
		return answers{}, err
	}
	c.recordFounder(own)
	contacts := append(slices.Clone(c.Contacts), c.founder)
	if hasLeader(own) && c.NewestLease().IsValid() {
		v := c.Router.Current()
		isKnown := func(address string) bool { return hasLeaseAt(v.State, own, address) }
		a := c.ask(ctx, own, slices.DeleteFunc(slices.Clone(contacts), isKnown), nil)
		if !slices.ContainsFunc(a.all, a.isRival) {
			return a, nil
		}
	}
	var voters []string
	for _, m := range own.Members {
		if m.Voter && !hasLeader(own) {
			voters = append(voters, m.Address)
		}
	}
	return c.ask(ctx, own, contacts, voters), nil
}

// recordFounder stores the address of a founder on disk, if the options name no founders.
func (c *Chooser) recordFounder(own *raft.Status) {
	isFounder := func(m *raft.MemberInfo) bool { return m.Id <= FounderIDMax }
	k := slices.IndexFunc(own.Members, isFounder)
	if len(c.Founders) == 0 && k >= 0 && own.Members[k].Address != c.founder {
		c.founder = own.Members[k].Address
		c.StoreFounder(c.founder)
	}
}

// hasLeaseAt reports whether the member at an address has a lease that is not suspected.
func hasLeaseAt(current *roster.State, own *raft.Status, address string) bool {
	return slices.ContainsFunc(current.Processes, func(p roster.Process) bool {
		return !p.HasEnded && p.Suspicion == 0 &&
			raftstatus.Member(own, p.Applicant.Member).GetAddress() == address
	})
}

func (c *Chooser) ask(ctx context.Context, own *raft.Status, contacts, others []string) answers {
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	addresses := slices.Concat(contacts, others)
	replies := make([]*raft.Status, len(addresses))
	var asking sync.WaitGroup
	for i, address := range addresses {
		if address != "" && address != own.Address && slices.Index(addresses, address) == i {
			asking.Go(func() { replies[i], _ = c.client.Status(ctx, c.memberAt(address)) })
		}
	}
	asking.Wait()
	a := answers{own: own, all: []*raft.Status{own}}
	if slices.Contains(c.Contacts, own.Address) || own.Address == c.founder {
		a.contacts = append(a.contacts, own)
	}
	for i, answer := range replies {
		if answer == nil {
			continue
		}
		if a.all = append(a.all, answer); i < len(contacts) {
			a.contacts = append(a.contacts, answer)
		}
	}
	return a
}

func (c *Chooser) memberAt(address string) *actor.PID {
	return actor.NewPID(address, raft.Name(c.Group.Name(), 0))
}

// addMembers adds the members that [answers.guests] returns to the group. If this member was
// removed, it asks the leader to add this member again instead.
func (c *Chooser) addMembers(ctx context.Context, a answers) {
	via, guests := a.own, a.guests()
	if !hasLeader(a.own) {
		// Wait until this member knows of its removal. A voter that had missed its removal would
		// mistake its return as a learner for a demotion by an operator.
		mayReturn := voters.IsRemoved(a.own) || c.NewestLease() == nil
		via = a.withLeader(a.own.GroupId)
		if !mayReturn || via == nil || raftstatus.Member(via, a.own.Id) != nil {
			return
		}
		guests = []*raft.MemberInfo{{Id: a.own.Id, Address: a.own.Address}}
	}
	if len(guests) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, c.LeaseDuration/2)
	defer cancel()
	client := raft.NewClient(c.Router.System, c.memberAt(via.Address))
	defer client.Close()
	for _, guest := range guests {
		err := client.AddMember(ctx, raft.ID(guest.Id), guest.Address)
		c.Logger.Info("asked the raft group to add a member", "member", guest.Id,
			"address", guest.Address, "error", err)
	}
}
