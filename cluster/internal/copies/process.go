package copies

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	"example.com/raftactor/cluster/internal/durable"
	"example.com/raftactor/internal/platform/idle"
)

const (
	// The loops look for work after busyPause while something moves, and otherwise after idlePause.
	// A new view wakes them.
	busyPause, idlePause = 50 * time.Millisecond, time.Second
	// stepTimeout limits each request, so that a loop sees newer views.
	stepTimeout = 5 * time.Second
)

// A Cluster has the catalog.
type Cluster interface {
	View() View
	Propose(context.Context, Change) error
	// Kinds returns the present value for Site.Kinds.
	Kinds() []string
	// RecordData is called when the partitions are known to exist. It makes Site.HasSeenData last.
	RecordData()
	// RecordArrival is called when a new process has become ready. It ends Config.IsNew for good.
	RecordArrival()
	// HasLease reports whether the process has a lease, and so whether its view is current.
	HasLease() bool
}

// Config describes a process that holds copies.
type Config struct {
	Cluster Cluster
	// Name is that of the cluster.
	Name    string
	System  *actor.ActorSystem
	Service *durable.Service
	Logger  *slog.Logger
	Site    Site
	// Options are those of the process's member in the cluster's group, with the ID of a founder.
	Options raftactor.Options
	// Founders are the addresses in the options, in order.
	Founders []string
	// IsNew: the process has begun with an empty directory, and has not been ready since.
	IsNew bool
	// ReplaceAfter is the silence after which a site is lost. Patience is the time for a move
	// that a leaving process waits for.
	ReplaceAfter, Patience time.Duration
}

// A Process has the copies of one site. Its methods are safe for concurrent use.
type Process struct {
	Config
	keepers []*keeper
	// leaving is closed when the process begins to stop in order, stopping when its members are to
	// stop, and stopped when they have.
	leaving, stopping, stopped chan struct{}
	// lack is the reason why a new process is not ready, or nil.
	lack atomic.Pointer[error]
	// silent has the time since which each known address has not been running. run owns it.
	silent map[string]time.Time
}

// groupInfix separates the name of the cluster from the number of a partition, in that of its
// group. "raftctl backup --all" recognizes partitions by it.
const groupInfix = ".durable."

// GroupName returns the name of the group of a partition. It has the count, because that decides
// the partition of each grain.
func GroupName(cluster string, partition, count int) string {
	return fmt.Sprintf("%s%s%d-of-%d", cluster, groupInfix, partition, count)
}

// New returns a process that has not started. It fails if the stored partitions do not fit.
func New(c Config) (*Process, error) {
	p := &Process{
		Config: c, silent: map[string]time.Time{},
		leaving: make(chan struct{}), stopping: make(chan struct{}), stopped: make(chan struct{}),
	}
	stored, err := p.storedGroups()
	if err != nil {
		return nil, err
	}
	for _, name := range stored {
		var partition, count int
		numbers, isOurs := strings.CutPrefix(name, c.Name+groupInfix)
		if _, err := fmt.Sscanf(numbers, "%d-of-%d", &partition, &count); !isOurs || err != nil {
			continue
		}
		if p.Site.HasSeenData = true; count != c.Site.Partitions {
			return nil, fmt.Errorf("the durable grains are stored in %d partitions, "+
				"and Partitions is %d: that number never changes", count, c.Site.Partitions)
		}
	}
	for k := range c.Site.Partitions {
		p.keepers = append(p.keepers, &keeper{
			Process: p, partition: k, group: GroupName(c.Name, k, c.Site.Partitions),
		})
	}
	if p.IsNew = p.IsNew || !p.Site.HasSeenData; p.IsNew {
		p.lack.Store(&errNoView)
	}
	return p, nil
}

// Run keeps the copies until ctx ends, and then closes their members.
func (p *Process) Run(ctx context.Context) error {
	var loops sync.WaitGroup
	var failure error
	loops.Go(func() { failure = p.runKeepers(ctx) })
	loops.Go(func() { p.Service.WatchMemory(ctx) })
	if p.IsNew {
		loops.Go(func() { p.arrive(ctx) })
	}
	for ctx.Err() == nil {
		v, leaving := p.Cluster.View(), p.leaving
		if p.isLeaving() {
			leaving = nil
		}
		if change, ok := p.nextChange(v); ok {
			_ = p.propose(ctx, change) // the next view shows the outcome
		} else {
			wait(ctx, idlePause, v.Replaced, leaving)
		}
	}
	loops.Wait()
	return failure
}

// runKeepers returns when all members are closed: at once when ctx ends, and in order after Stop.
func (p *Process) runKeepers(ctx context.Context) error {
	defer close(p.stopped)
	keeping, stop := context.WithCancel(ctx)
	var keepers sync.WaitGroup
	failures := make([]error, len(p.keepers))
	for k, keeper := range p.keepers {
		keepers.Go(func() {
			keeper.run(keeping)
			failures[k] = keeper.close(ctx)
		})
	}
	select {
	case <-p.stopping:
	case <-ctx.Done():
	}
	stop()
	keepers.Wait()
	return errors.Join(failures...)
}

// nextChange returns what this process has to enter: its site, or a plan.
func (p *Process) nextChange(v View) (change Change, ok bool) {
	p.observe(v)
	site := p.Site
	site.Kinds, site.IsLeaving = p.Cluster.Kinds(), p.isLeaving()
	if site.IsLeaving && !site.HasSeenData && !v.IsFounded() { // no other site may be left to do it
		change.Plan = v.PlanWithdrawal(site.Address)
		return change, change.Plan != nil
	}
	if !reflect.DeepEqual(v.site(site.Address), site) {
		return Change{Site: &site}, true
	}
	if slices.Contains(p.Founders, site.Address) {
		change.Plan = planFounding(v, p.Founders, site.Partitions)
	}
	first := slices.IndexFunc(v.Sites, func(s Site) bool { return v.Running[s.System] })
	if change.Plan == nil && first >= 0 && v.Sites[first].Address == site.Address {
		change.Plan = plan(v, p.isLost)
	}
	return change, change.Plan != nil
}

// observe times the silence of others. A process that is not running itself cannot judge that.
func (p *Process) observe(v View) {
	silent := map[string]time.Time{}
	check := func(address string) {
		if v.Running[p.Site.System] && !v.isRunning(address) {
			if silent[address] = p.silent[address]; silent[address].IsZero() {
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
		if partition.Voters != nil && !p.Site.HasSeenData {
			p.Cluster.RecordData()
			p.Site.HasSeenData = true
		}
	}
	p.silent = silent
}

func (p *Process) isLost(address string) bool {
	since, isSilent := p.silent[address]
	return isSilent && time.Since(since) > p.ReplaceAfter
}

// propose pauses afterwards, so that two processes that disagree cannot flood the cluster's group.
func (p *Process) propose(ctx context.Context, c Change) error {
	defer wait(ctx, busyPause, nil, nil)
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	return p.Cluster.Propose(ctx, c)
}

// CheckReady returns an error while the stop of another process could cost a majority. Each copy
// must have been current once since the start, or have no leader from which to catch up. A new
// process also waits until all partitions have their copies.
func (p *Process) CheckReady() error {
	if slices.ContainsFunc(p.keepers, func(k *keeper) bool { return !k.isCaughtUp.Load() }) {
		return errors.New("the replicas of durable grains are catching up")
	}
	if lack := p.lack.Load(); lack != nil {
		return *lack
	}
	return nil
}

// wait returns after a time, or when a channel is ready.
func wait(ctx context.Context, pause time.Duration, first, second <-chan struct{}) {
	select {
	case <-time.After(pause):
		idle.FromContext(ctx).Hold()
	case <-first:
	case <-second:
	case <-ctx.Done():
	}
}
