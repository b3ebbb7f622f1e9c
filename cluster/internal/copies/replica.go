package copies

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/observe/raftstatus"
)

// leaderlessTime is the time after which a member without a leader checks whether it was removed.
const leaderlessTime = 5 * time.Second

// A replicaManager manages this process's member of one partition. It opens the member when the
// process needs a copy, and deletes it when the copy has moved away.
type replicaManager struct {
	*Manager
	partition int
	group     string
	// member is nil if this process has no copy. failure is the error of the last step, or nil.
	member     atomic.Pointer[raftactor.Member]
	failure    atomic.Pointer[error]
	isCaughtUp atomic.Bool

	// run owns the remaining fields. mayHaveData is true if the store may contain the partition,
	// and has to be checked.
	mayHaveData bool
	// ledAt is the last time at which the partition was known to have a leader, or at which this
	// process could not yet expect one.
	ledAt time.Time
	// failingSince records, by address, since when each voter has been unhealthy. It is used only
	// while this process leads the partition.
	failingSince map[string]time.Time
}

func (r *replicaManager) run(ctx context.Context) {
	r.mayHaveData, r.ledAt = true, time.Now()
	for ctx.Err() == nil {
		v := r.Cluster.View()
		var p Partition
		if len(v.Partitions) == len(r.replicas) {
			p = v.Partitions[r.partition]
		}
		err := r.step(ctx, v, p)
		r.record(err)
		switch {
		case err != nil:
			wait(ctx, idlePause/4, nil, r.Service.Changed(r.partition))
		case p.IsMoving() && v.IsLed(p), !r.isCaughtUp.Load():
			wait(ctx, busyPause, v.Replaced, r.Service.Changed(r.partition))
		default:
			wait(ctx, idlePause, v.Replaced, r.Service.Changed(r.partition))
		}
	}
}

// record stores the error of a step for the status. It ignores the errors of requests that may
// succeed later: if a move never finishes, the catalog shows that anyway.
func (r *replicaManager) record(err error) {
	if err == nil || errors.Is(err, raft.ErrNotApplied) || errors.Is(err, raft.ErrUnknown) ||
		errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
		r.failure.Store(nil)
	} else if former := r.failure.Swap(&err); former == nil || (*former).Error() != err.Error() {
		r.Logger.Warn("a copy of durable grains has a problem",
			"partition", r.partition, "error", err)
	}
}

func (r *replicaManager) step(ctx context.Context, v View, p Partition) error {
	m := r.member.Load()
	if m == nil {
		hasMoved := v.Running[r.Site.System] && v.IsLed(p) &&
			!slices.Contains(slices.Concat(p.Holders, p.Voters), r.Site.Address)
		if repair := r.repairOf(r.group); repair != nil && hasMoved {
			repair.Resolve(r.group)
		}
		if p.Rival.System == r.Site.System { // no other process would end this report
			_ = r.withdraw(ctx, p) // the next view shows the outcome
		}
		err := r.open(v, p)
		if r.member.Load() == nil && r.needsNoCatchUp(v, p) {
			r.isCaughtUp.Store(true)
		}
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	select {
	case <-m.Done(): // open it again with its data, as after a restart
		r.member.Store(nil)
		r.mayHaveData = true
		err := errors.Join(m.Err(), m.Close(ctx))
		if wait(ctx, idlePause, nil, nil); err == nil { // whatever closed it has logged the cause
			return nil
		}
		return fmt.Errorf("the member has ended: %v", err)
	default:
	}
	status, err := m.Status(ctx)
	if err != nil {
		return err
	}
	if status.Leader != 0 {
		r.ledAt = time.Now()
	}
	isLeaderless := time.Since(r.ledAt) > leaderlessTime
	if raftstatus.IsReady(status) || isLeaderless && !v.IsLed(p) {
		r.isCaughtUp.Store(true)
	}
	if err := r.report(ctx, v, p, status); err != nil {
		return err
	}
	switch spare := spareIn(status, v, p); {
	case raftstatus.Has(status, raft.Problem_REMOVED):
		return r.end(m.Leave(ctx))
	case isLeaderless && v.IsLed(p) && r.isLeftBehind(ctx, p, status):
		return r.end(m.Discard(ctx))
	case spare != 0 && v.IsLed(p) && p.GroupID == status.GroupId:
		return remove(ctx, m, status, spare)
	}
	return nil
}

// remove removes a member. A leader does not remove itself, but steps down and leaves its removal
// to its successor. Unlike the removal, the transfer still happens if the running turns outlast the
// step's timeout.
func remove(ctx context.Context, m *raftactor.Member, own *raft.Status, id uint64) error {
	if id == own.Id {
		if err := m.StepDown(ctx); !errors.Is(err, raft.ErrFailedPrecondition) {
			return err
		}
	}
	return m.Remove(ctx, id)
}

// needsNoCatchUp reports whether a process without a member may count as caught up. That is the
// case if it is known not to be a holder, or has waited in vain for the partition to have a leader.
func (r *replicaManager) needsNoCatchUp(v View, p Partition) bool {
	if !v.Running[r.Site.System] || v.IsLed(p) {
		r.ledAt = time.Now()
	}
	isHolder := p.Holders == nil || slices.Contains(p.Holders, r.Site.Address)
	return v.Running[r.Site.System] && !isHolder || time.Since(r.ledAt) > leaderlessTime
}

// end is called with the result of deleting the member's data. After a success, it forgets the
// member.
func (r *replicaManager) end(err error) error {
	if err == nil {
		r.member.Store(nil)
		r.Logger.Info("a copy of durable grains has moved away", "partition", r.partition)
	}
	return err
}

// open opens a stored copy, or a new one if this process is a holder.
func (r *replicaManager) open(v View, p Partition) error {
	o, hasData := r.Options, false
	if r.mayHaveData {
		var err error
		if hasData, err = r.isStored(r.group); err != nil {
			return err
		}
		r.mayHaveData = hasData
	}
	switch join := strings.Join(without(p.Voters, r.Site.Address), ","); {
	case hasData && slices.Contains(r.Founders, r.Site.Address):
	case hasData: // the copies may have moved away from the founders, so do not wait for them
		o.Founders = ""
	case !slices.Contains(p.Holders, r.Site.Address) || r.isLeaving():
		return nil
	case p.IsNew:
		o.Join = ""
	case join == "": // without a voter to join, it would bootstrap an empty partition
		return errors.New("its only replica was in this process, whose directory lacks it now")
	case !v.isRunning(r.Site.Address) || v.site(r.Site.Address).System != r.Site.System:
		// Joining turns an emptied voter into a learner. While the catalog does not show this process
		// as running, the planner would take that for a move to a site that is down, and cancel it.
		return nil
	default: // join without Founders, so that the partition is never bootstrapped again
		if err := r.Service.CheckBudget(); err != nil {
			return fmt.Errorf("taking a replica: %w", err)
		}
		o.Founders, o.Join = "", join
	}
	m, err := r.Service.Open(r.partition, r.group, o)
	if err != nil {
		return err
	}
	r.member.Store(m)
	r.ledAt = time.Now()
	return nil
}

func votersIn(status *raft.Status) (addresses []string) {
	for _, m := range status.Members {
		if m.Voter {
			addresses = append(addresses, addressOf(m, status))
		}
	}
	slices.Sort(addresses)
	return addresses
}

// addressOf returns a member's address. For the reporting member, it uses the status, because the
// configuration contains no address for the only member of a restored group.
func addressOf(m *raft.MemberInfo, status *raft.Status) string {
	if m.Id == status.Id {
		return status.Address
	}
	return m.Address
}

// spareIn returns a member that the leader should remove, or zero. A voter is removed only if
// enough other voters are healthy. If the voter itself lags, an up-to-date new holder counts as one
// of them even before its promotion, because a learner does not promote itself while a voter is
// unhealthy.
func spareIn(status *raft.Status, v View, p Partition) uint64 {
	if status.Role != raft.Status_LEADER || len(p.Holders) == 0 {
		return 0
	}
	p.Voters = votersIn(status)
	for _, spare := range status.Members {
		address := addressOf(spare, status)
		good := raftstatus.Rank(status, nil).Without(spare.Id).Tally().Copies
		if good == wanted-1 && !raftstatus.IsUpToDate(status, spare) && hasNewHolder(status, p) {
			good++
		}
		mayGo := !spare.Voter || good >= wanted || good == 1 && v.mayLeaveAlone(p, address)
		// If three voters are healthy, remove a fourth that is down: it only increases the quorum.
		isBurden := spare.Voter && !raftstatus.IsCopy(status, spare) && !v.isRunning(address)
		if mayGo && (isBurden || !slices.Contains(p.Holders, address)) {
			return spare.Id
		}
	}
	return 0
}

// hasNewHolder reports whether a holder is up to date, but is not a voter yet.
func hasNewHolder(leader *raft.Status, p Partition) bool {
	return slices.ContainsFunc(leader.Members, func(m *raft.MemberInfo) bool {
		return !m.Voter && slices.Contains(p.Holders, m.Address) && raftstatus.IsUpToDate(leader, m)
	})
}

// isLeftBehind reports whether the partition has removed this member without the member learning of
// it. That happens if all the other members that it knows have moved away, too.
func (r *replicaManager) isLeftBehind(ctx context.Context, p Partition, own *raft.Status) bool {
	client := raft.NewClient(r.System)
	defer client.Close()
	for _, address := range without(p.Voters, r.Site.Address) {
		other, _ := client.Status(ctx, actor.NewPID(address, raft.Name(r.group, 0)))
		if other.GetRole() != raft.Status_LEADER {
			continue
		}
		isOwn := func(m *raft.MemberInfo) bool { return m.Id == own.Id }
		isSameGroup := own.GroupId == 0 || other.GroupId == own.GroupId
		return isSameGroup && other.Term >= own.Term && !slices.ContainsFunc(other.Members, isOwn)
	}
	return false
}
