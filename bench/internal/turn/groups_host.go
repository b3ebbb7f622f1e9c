package turn

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/lineup"
	"example.com/raftactor/bench/internal/meter"
	"example.com/raftactor/bench/internal/subprocess"
	"example.com/raftactor/internal/platform/retry"
)

// A hostVerb is a kind of request to the process of a host.
type hostVerb string

const (
	hostOpen         hostVerb = "open"      // starts all members
	hostWriteAll     hostVerb = "write all" // writes once to each group, a few at a time
	hostResume       hostVerb = "resume"    // writes once to each group, all at once
	hostLoad         hostVerb = "load"
	hostLeaders      hostVerb = "leaders"
	hostCount        hostVerb = "count"
	hostUsage        hostVerb = "usage"
	hostSettledUsage hostVerb = "settled usage"
)

// hostFew is the number of groups that a host addresses at a time, where it need not hurry.
const hostFew = 16

type hostRequest struct {
	What  hostVerb
	Start *replicaStart // of hostOpen
	// Groups take the commands of hostLoad.
	Groups           []int
	WarmUp, Duration time.Duration
	Profiles         meter.Profiles
}

type hostReply struct {
	// Usage is the process's total. After a load, it is the part of the measured time.
	Usage meter.Usage
	// Groups have their leaders here, and Terms is the sum of the terms of all groups.
	Groups []int
	Terms  uint64
	// Count is the number of commands that a load has had acknowledged, or that all groups have.
	Count, Refused uint64
	// Measured is the part of Count that a load has had acknowledged after its warm-up.
	Measured  uint64
	PerSecond float64
}

// hosting is the state of a host's process.
type hosting struct {
	contender.Host
	groups int
}

// beHost is what the process of a host does. It ends at the first error.
func beHost() error {
	var h hosting
	return subprocess.Serve(func(ctx context.Context, q hostRequest) (a hostReply, err error) {
		switch q.What {
		case hostOpen:
			err = h.open(q.Start)
		case hostWriteAll:
			err = h.repeatForAll(ctx, hostFew, h.Write)
		case hostResume:
			err = h.repeatForAll(ctx, groupsInFlight, h.Write)
		case hostLoad:
			return h.load(ctx, q)
		case hostLeaders:
			return h.leaders(ctx)
		case hostCount:
			a.Count, err = h.countAll(ctx)
		case hostUsage:
			a.Usage, err = meter.OwnUsage()
		case hostSettledUsage:
			a.Usage, err = meter.SettledUsage()
		default:
			err = fmt.Errorf("unknown request %q", q.What)
		}
		return a, err
	})
}

func (h *hosting) open(s *replicaStart) error {
	c, err := lineup.Named(s.Contender)
	if err != nil {
		return err
	}
	h.groups = s.Groups
	h.Host, err = c.Host(s.plan())
	return err
}

// repeatForAll repeats a request for each group until it succeeds.
func (h *hosting) repeatForAll(
	ctx context.Context, inFlight int, request func(ctx context.Context, group int) error,
) error {
	var all errgroup.Group
	all.SetLimit(inFlight)
	for group := range h.groups {
		all.Go(func() error {
			for request(ctx, group) != nil && ctx.Err() == nil {
				retry.Sleep(ctx, groupsRetryPause)
			}
			return ctx.Err()
		})
	}
	return all.Wait()
}

// groupsRetryPause keeps a thousand refused writers from taking the CPU of the elections.
const groupsRetryPause = 20 * time.Millisecond

func (h *hosting) countAll(ctx context.Context) (uint64, error) {
	var sum atomic.Uint64
	err := h.repeatForAll(ctx, groupsInFlight, func(ctx context.Context, group int) error {
		count, err := h.Count(ctx, group)
		if err == nil {
			sum.Add(count)
		}
		return err
	})
	return sum.Load(), err
}

func (h *hosting) leaders(ctx context.Context) (a hostReply, err error) {
	for group := range h.groups {
		leads, term, err := h.Leads(ctx, group)
		if err != nil {
			return a, err
		}
		if leads {
			a.Groups = append(a.Groups, group)
		}
		a.Terms += term
	}
	return a, nil
}

// load writes to random groups among those of the request. It counts a failed write, and continues.
func (h *hosting) load(ctx context.Context, q hostRequest) (hostReply, error) {
	var acknowledged, refused atomic.Uint64
	var isOver atomic.Bool
	var writers errgroup.Group
	for range groupsInFlight * len(q.Groups) / h.groups {
		writers.Go(func() error {
			for !isOver.Load() {
				if h.Write(ctx, q.Groups[rand.N(len(q.Groups))]) == nil {
					acknowledged.Add(1)
					continue
				}
				refused.Add(1)
				retry.Sleep(ctx, groupsRetryPause)
			}
			return ctx.Err()
		})
	}
	retry.Sleep(ctx, q.WarmUp)
	a, err := measureLoad(ctx, q, &acknowledged)
	isOver.Store(true)
	err = errors.Join(err, writers.Wait())
	a.Count, a.Refused = acknowledged.Load(), refused.Load()
	return a, err
}

// measureLoad measures and profiles a running load, which counts its commands in acknowledged.
func measureLoad(
	ctx context.Context, q hostRequest, acknowledged *atomic.Uint64,
) (a hostReply, err error) {
	profiling, err := q.Profiles.Begin()
	if err != nil {
		return a, err
	}
	defer func() { err = errors.Join(err, profiling.End()) }()
	before, err := meter.OwnUsage()
	if err != nil {
		return a, err
	}
	count, begin := acknowledged.Load(), time.Now()
	retry.Sleep(ctx, q.Duration)
	a.Measured = acknowledged.Load() - count
	a.PerSecond = float64(a.Measured) / time.Since(begin).Seconds()
	after, err := meter.OwnUsage()
	a.Usage = meter.Usage{
		CPUSeconds:  after.CPUSeconds - before.CPUSeconds,
		Allocations: after.Allocations - before.Allocations,
	}
	return a, err
}
