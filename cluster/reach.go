package raftcluster

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/roster"
)

const (
	// probeTimeout is the timeout of a probe, and also the pause between two rounds of probes.
	probeTimeout = time.Second
	// missesMax is the number of consecutive failed rounds after which remoting counts as broken.
	missesMax = 3
)

// A reach probes the other processes to find out whether remoting works. Remoting may use different
// ports and addresses than the Raft group, so a process can hold a lease and still receive no
// requests. All methods are safe for concurrent use.
//
// A probe needs both directions of a connection, so a lost probe does not show which side is at
// fault. This process considers itself cut off if it has several peers and none answers. With only
// one peer, it considers itself cut off if the peer does not answer although its port accepts
// connections.
type reach struct {
	router *router
	// accepts reports whether a port accepts connections.
	accepts func(address string) bool
	// isLed reports whether the group works. If it does not, its state may list peers that no
	// longer exist.
	isLed func() bool
	// misses counts the consecutive rounds that have found this process cut off.
	misses atomic.Int64
}

// isCutOff reports whether remoting has stopped reaching this process.
func (r *reach) isCutOff() bool { return r.misses.Load() >= missesMax }

// run probes the other processes until ctx is done.
func (r *reach) run(ctx context.Context) {
	for clock.Wait(ctx, probeTimeout, nil) {
		if r.isLed() {
			r.round(ctx, r.router.current())
		} else {
			r.misses.Store(0)
		}
	}
}

// round probes one random peer, and all peers that have not answered yet or have missed their last
// probe.
func (r *reach) round(ctx context.Context, v *view) {
	var peers []*peer
	for _, p := range v.Processes {
		if r.isWitness(p) {
			peers = append(peers, v.peers[p.Lease])
		}
	}
	chosen := rand.N(max(len(peers), 1))
	var probes sync.WaitGroup
	var isHeard atomic.Bool
	for i, p := range peers {
		isKnown := p.hasAnswered.Load() && p.zone.Load() != nil
		if i == chosen || !isKnown || p.missedProbes.Load() > 0 {
			probes.Go(func() {
				zone, hasAnswered := r.router.askForZone(ctx, p.activator)
				if !hasAnswered {
					p.missedProbes.Add(1)
					return
				}
				p.zone.Store(&zone)
				p.missedProbes.Store(0)
				p.hasAnswered.Store(true)
				isHeard.Store(true)
			})
		}
	}
	probes.Wait()
	isContacted := r.router.isContacted.Swap(false)
	if isContacted || isHeard.Load() || !r.isUnheard(ctx, r.witnesses(v.State)) {
		r.misses.Store(0)
	} else {
		r.misses.Add(1)
	}
}

// confirm probes the witnesses (the other processes with a lease), and reports whether remoting
// reaches this process. It is called before the process asks for a lease.
func (r *reach) confirm(ctx context.Context, witnesses []string) bool {
	return !r.isCutOff() && !r.isUnheard(ctx, witnesses)
}

func (r *reach) isWitness(p roster.Process) bool {
	return !p.HasEnded && p.Suspicion == 0 && p.Applicant.Address != r.router.system.Address()
}

// witnesses returns the addresses of the other processes that should answer.
func (r *reach) witnesses(s *roster.State) (addresses []string) {
	for _, p := range s.Processes {
		if r.isWitness(p) {
			addresses = append(addresses, p.Applicant.Address)
		}
	}
	return addresses
}

// isUnheard probes the other processes at the addresses in witnesses, and reports whether their
// silence shows that this process is cut off.
func (r *reach) isUnheard(ctx context.Context, witnesses []string) bool {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answers := func(address string) bool {
		return r.router.answers(ctx, actor.NewPID(address, activatorName))
	}
	return !holdsForAny(witnesses, answers) && ctx.Err() == nil &&
		(len(witnesses) > 1 || holdsForAny(witnesses, r.accepts))
}

// holdsForAny tests all addresses at once, and returns at the first success.
func holdsForAny(addresses []string, test func(string) bool) bool {
	results := make(chan bool, len(addresses))
	for _, address := range addresses {
		go func() { results <- test(address) }()
	}
	for range addresses {
		if <-results {
			return true
		}
	}
	return false
}

// problems describes the processes that remoting does not reach, for the status.
func (r *reach) problems() (problems []string) {
	const remedy = "check the host in its remote.Configure, that all processes have " +
		"compatible versions of protoactor-go (see docs/operating/upgrading.md), and the firewall"
	if r.isCutOff() {
		return []string{fmt.Sprintf("remoting does not reach this process at %s, so it gets no "+
			"shards and no replies: %s", r.router.system.Address(), remedy)}
	}
	v := r.router.current()
	for _, lease := range slices.Sorted(maps.Keys(v.peers)) {
		p := v.peers[lease]
		if p.missedProbes.Load() >= missesMax && r.isWitness(*v.Process(lease)) {
			problems = append(problems, fmt.Sprintf("remoting does not reach the process at %s: %s",
				p.activator.Address, remedy))
		}
	}
	return problems
}
