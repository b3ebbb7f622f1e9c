package copies

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	"example.com/raftactor/cluster/internal/durable"
	"example.com/raftactor/internal/platform/idle"
)

const (
	// The loops poll every busyPause while a partition moves, and otherwise every idlePause. A new
	// view wakes them early.
	busyPause, idlePause = 50 * time.Millisecond, time.Second
	// stepTimeout limits each request, so that a request that hangs cannot keep a loop on an outdated
	// view.
	stepTimeout = 5 * time.Second
	// recordPause is the time until a failed Cluster.RecordData is tried again.
	recordPause = 30 * time.Second
)

// A Cluster gives access to the catalog in the cluster's group.
type Cluster interface {
	View() View
	Propose(context.Context, Change) error
	// Kinds returns the current value for Site.Kinds.
	Kinds() []string
	// RecordData is called when the partitions are known to exist. It stores that fact durably, and
	// reports whether it has succeeded.
	RecordData() bool
	// HasRecordedData reports whether a cluster of the given name has called RecordData in this
	// process's directory.
	HasRecordedData(cluster string) bool
	// RecordArrival is called when a new process has become ready. It clears Config.IsNew for all
	// later starts.
	RecordArrival()
	// HasLease reports whether the process has a lease, and so whether its view is current.
	HasLease() bool
}

// Config describes a process that holds copies.
type Config struct {
	Cluster Cluster
	// Name is the name of the cluster.
	Name    string
	System  *actor.ActorSystem
	Service *durable.Service
	Logger  *slog.Logger
	// Site contains the constant fields of the process's site: see [Manager.CurrentSite].
	Site Site
	// Options contains the options of the process's member in the cluster's group. In a founder, ID
	// is set.
	Options raftactor.Options
	// Founders lists the sorted addresses of the founders in the options.
	Founders []string
	// IsNew is true if the process has started with an empty directory, or with replicas that a
	// repair has emptied, and has not been ready since.
	IsNew bool
	// ReplaceAfter is how long a site may be down before it counts as lost. Patience is how long a
	// leaving process waits for the next copy to move.
	ReplaceAfter, Patience time.Duration
}

// A Manager manages the copies of one site. Its methods are safe for concurrent use.
type Manager struct {
	Config
	replicas []*replicaManager
	// leaving is closed when the process begins a graceful shutdown, stopping when its members
	// should stop, and stopped when they have stopped.
	leaving, stopping, stopped chan struct{}
	// lack is the reason why a new process is not ready, or nil.
	lack atomic.Pointer[error]
	// hasSeenData is the value for Site.HasSeenData.
	hasSeenData atomic.Bool

	// Run owns the remaining fields. silent records, by address, since when each known site has not
	// been running.
	silent map[string]time.Time
	// isRecorded is true once Cluster.RecordData has succeeded. recordedAt is the last attempt.
	isRecorded bool
	recordedAt time.Time
}

// groupInfix separates the cluster's name from the partition's number in the name of the
// partition's group. "raftctl backup --all" recognizes partitions by it.
const groupInfix = ".durable."

// GroupName returns the name of a partition's group. The name contains the number of partitions,
// because that number determines the partition of each grain.
func GroupName(cluster string, partition, count int) string {
	return fmt.Sprintf("%s%s%d-of-%d", cluster, groupInfix, partition, count)
}

// New returns a process that has not started. It fails if the store contains durable grains under a
// different number of partitions, or only under a different name of the cluster.
func New(c Config) (*Manager, error) {
	m := &Manager{
		Config: c, silent: map[string]time.Time{},
		leaving: make(chan struct{}), stopping: make(chan struct{}), stopped: make(chan struct{}),
	}
	m.isRecorded = c.Cluster.HasRecordedData(c.Name)
	hasSeenData, err := m.checkStore()
	if err != nil {
		return nil, err
	}
	m.hasSeenData.Store(hasSeenData)
	for k := range c.Site.Partitions {
		m.replicas = append(m.replicas, &replicaManager{
			Manager: m, partition: k, group: GroupName(c.Name, k, c.Site.Partitions),
		})
	}
	isEmptied := func(r *replicaManager) bool { return m.repairOf(r.group) != nil }
	m.IsNew = m.IsNew || !hasSeenData || slices.ContainsFunc(m.replicas, isEmptied)
	if m.IsNew {
		m.lack.Store(&errNoView)
	}
	return m, nil
}

// Run manages the copies until ctx ends, and then closes their members.
func (m *Manager) Run(ctx context.Context) error {
	var loops sync.WaitGroup
	var failure error
	loops.Go(func() { failure = m.runReplicas(ctx) })
	loops.Go(func() { m.Service.Run(ctx) })
	if m.IsNew {
		loops.Go(func() { m.arrive(ctx) })
	}
	for ctx.Err() == nil {
		v, leaving := m.Cluster.View(), m.leaving
		if m.isLeaving() {
			leaving = nil
		}
		if change, ok := m.nextChange(v); ok {
			_ = m.propose(ctx, change) // the next view shows the outcome
		} else {
			wait(ctx, idlePause, v.Replaced, leaving)
		}
	}
	loops.Wait()
	return failure
}

// runReplicas runs the replicas' managers, and returns when all members are closed. They close at
// once when ctx ends, and gracefully after Stop.
func (m *Manager) runReplicas(ctx context.Context) error {
	defer close(m.stopped)
	running, stop := context.WithCancel(ctx)
	var loops sync.WaitGroup
	failures := make([]error, len(m.replicas))
	for k, replica := range m.replicas {
		loops.Go(func() {
			replica.run(running)
			failures[k] = replica.close(ctx)
		})
	}
	select {
	case <-m.stopping:
	case <-ctx.Done():
	}
	stop()
	loops.Wait()
	return errors.Join(failures...)
}

// nextChange returns the next change that this process should propose: an update of its site, or a
// plan.
func (m *Manager) nextChange(v View) (change Change, ok bool) {
	m.observe(v)
	m.recordData(v)
	site := m.CurrentSite()
	// The partitions were never bootstrapped, so a leaving process removes its own site. No other site
	// may be left to do that later.
	if site.IsLeaving && !site.HasSeenData && !v.IsFounded() {
		change.Plan = v.PlanWithdrawal(site.Address)
		return change, change.Plan != nil
	}
	if !reflect.DeepEqual(v.site(site.Address), site) {
		return Change{Site: &site}, true
	}
	if slices.Contains(m.Founders, site.Address) {
		change.Plan = planFounding(v, m.Founders, site.Partitions)
	}
	first := slices.IndexFunc(v.Sites, func(s Site) bool { return v.Running[s.System] })
	if change.Plan == nil && first >= 0 && v.Sites[first].Address == site.Address {
		change.Plan = plan(v, m.isLost)
	}
	return change, change.Plan != nil
}

// CurrentSite returns the entry that the catalog should contain for this process.
func (m *Manager) CurrentSite() Site {
	site := m.Site
	site.Kinds, site.IsLeaving = m.Cluster.Kinds(), m.isLeaving()
	site.HasSeenData = m.hasSeenData.Load()
	return site
}

// recordData stores that the partitions exist, once the catalog or a stored copy shows it. The
// copies may move away, and the record then keeps a founder from bootstrapping them again.
func (m *Manager) recordData(v View) {
	if slices.ContainsFunc(v.Partitions, func(p Partition) bool { return p.Voters != nil }) {
		m.hasSeenData.Store(true)
	}
	if m.hasSeenData.Load() && !m.isRecorded && time.Since(m.recordedAt) > recordPause {
		m.isRecorded, m.recordedAt = m.Cluster.RecordData(), time.Now()
	}
}

// observe measures how long the other sites have been down. While this process itself does not
// count as running, it cannot judge that, and measures nothing.
func (m *Manager) observe(v View) {
	silent := map[string]time.Time{}
	check := func(address string) {
		if v.Running[m.Site.System] && !v.isRunning(address) {
			if silent[address] = m.silent[address]; silent[address].IsZero() {
				silent[address] = time.Now()
			}
		}
	}
	for _, s := range v.Sites {
		check(s.Address)
	}
	for _, partition := range v.Partitions {
		for _, holder := range partition.Holders {
			check(holder)
		}
	}
	m.silent = silent
}

func (m *Manager) isLost(address string) bool {
	since, isSilent := m.silent[address]
	return isSilent && time.Since(since) > m.ReplaceAfter
}

// propose proposes a change, and then pauses, so that two processes that disagree cannot flood the
// cluster's group.
func (m *Manager) propose(ctx context.Context, c Change) error {
	defer wait(ctx, busyPause, nil, nil)
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	return m.Cluster.Propose(ctx, c)
}

// CheckReady returns an error while stopping another process could cost a quorum. Each copy must
// have caught up once since the start, or have no leader from which to catch up. A new process also
// waits until all partitions have all their copies.
func (m *Manager) CheckReady() error {
	isBehind := func(r *replicaManager) bool { return !r.isCaughtUp.Load() }
	if slices.ContainsFunc(m.replicas, isBehind) {
		return errors.New("the replicas of durable grains are catching up")
	}
	if lack := m.lack.Load(); lack != nil {
		return *lack
	}
	return nil
}

// wait blocks until pause has passed, one of the channels is ready, or ctx is done.
func wait(ctx context.Context, pause time.Duration, first, second <-chan struct{}) {
	select {
	case <-time.After(pause):
		idle.FromContext(ctx).Hold()
	case <-first:
	case <-second:
	case <-ctx.Done():
	}
}
