package routing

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
	"example.com/raftactor/internal/platform/persystem"
)

const (
	// ProbeTimeout is the timeout of a probe, and also the pause between two rounds of probes.
	ProbeTimeout = time.Second
	// missesMax is the number of consecutive failed rounds after which remoting counts as broken.
	missesMax = 3
)

// A Reach probes the other processes to find out whether remoting works. Remoting may use different
// ports and addresses than the Raft group, so a process can hold a lease and still receive no
// requests. All methods are safe for concurrent use.
//
// A probe needs both directions of a connection, so a lost probe does not show which side is at
// fault. This process considers itself cut off if it has several peers and none answers. With only
// one peer, it considers itself cut off if the peer does not answer although its port accepts
// connections.
type Reach struct {
	Router *Router
	// Accepts reports whether a port accepts connections.
	Accepts func(address string) bool
	// IsLed reports whether the group works. If it does not, its state may list peers that no
	// longer exist.
	IsLed func() bool
	// misses counts the consecutive rounds that have found this process cut off.
	misses atomic.Int64
}

// IsCutOff reports whether remoting has stopped reaching this process.
func (r *Reach) IsCutOff() bool { return r.misses.Load() >= missesMax }

// Run probes the other processes until ctx is done. While this process is cut off, its Raft members
// hand their leaderships over.
func (r *Reach) Run(ctx context.Context) {
	cutOff := persystem.CutOffOf(r.Router.System)
	defer cutOff.Set(false)
	for clock.Wait(ctx, ProbeTimeout, nil) {
		if r.IsLed() {
			r.round(ctx, r.Router.Current())
		} else {
			r.misses.Store(0)
		}
		cutOff.Set(r.IsCutOff())
	}
}

// round probes one random peer, and all peers that have not answered yet or have missed their last
// probe.
func (r *Reach) round(ctx context.Context, v *View) {
	var peers []*Peer
	for _, p := range v.Processes {
		if r.isWitness(p) {
			peers = append(peers, v.Peers[p.Lease])
		}
	}
	chosen := rand.N(max(len(peers), 1))
	var probes sync.WaitGroup
	var isHeard atomic.Bool
	for i, p := range peers {
		isKnown := p.HasAnswered.Load() && p.zone.Load() != nil
		if i == chosen || !isKnown || p.missedProbes.Load() > 0 {
			probes.Go(func() {
				zone, hasAnswered := r.Router.askForZone(ctx, p.Activator)
				if !hasAnswered {
					p.missedProbes.Add(1)
					return
				}
				p.zone.Store(&zone)
				p.missedProbes.Store(0)
				p.HasAnswered.Store(true)
				isHeard.Store(true)
			})
		}
	}
	probes.Wait()
	isContacted := r.Router.isContacted.Swap(false)
	if !isContacted && !isHeard.Load() && r.isUnheard(ctx, r.Witnesses(v.State)) {
		r.misses.Add(1)
		return
	}
	if r.IsCutOff() { // the probes that were missed meanwhile say nothing about the peers
		for _, p := range peers {
			p.missedProbes.Store(min(p.missedProbes.Load(), 1))
		}
	}
	r.misses.Store(0)
}

// Confirm probes the witnesses (the other processes with a lease), and reports whether remoting
// reaches this process. It is called before the process asks for a lease.
func (r *Reach) Confirm(ctx context.Context, witnesses []string) bool {
	return !r.IsCutOff() && !r.isUnheard(ctx, witnesses)
}

func (r *Reach) isWitness(p roster.Process) bool {
	return !p.HasEnded && p.Suspicion == 0 && p.Applicant.Address != r.Router.System.Address()
}

// Witnesses returns the addresses of the other processes that should answer.
func (r *Reach) Witnesses(s *roster.State) (addresses []string) {
	for _, p := range s.Processes {
		if r.isWitness(p) {
			addresses = append(addresses, p.Applicant.Address)
		}
	}
	return addresses
}

// isUnheard probes the other processes at the addresses in witnesses, and reports whether their
// silence shows that this process is cut off.
func (r *Reach) isUnheard(ctx context.Context, witnesses []string) bool {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answers := func(address string) bool {
		return r.Router.answers(ctx, actor.NewPID(address, ActivatorName))
	}
	return !holdsForAny(witnesses, answers) && ctx.Err() == nil &&
		(len(witnesses) > 1 || holdsForAny(witnesses, r.Accepts))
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

// Problems describes the processes that remoting does not reach, for the status.
func (r *Reach) Problems() (problems []string) {
	const remedy = "check the host in its remote.Configure, that all processes have " +
		"compatible versions of protoactor-go (see docs/operating/upgrading.md), and the firewall"
	if r.IsCutOff() {
		return []string{fmt.Sprintf("remoting does not reach this process at %s, so it gets no "+
			"shards and no replies: %s", r.Router.System.Address(), remedy)}
	}
	v := r.Router.Current()
	for _, lease := range slices.Sorted(maps.Keys(v.Peers)) {
		p := v.Peers[lease]
		if p.missedProbes.Load() >= missesMax && r.isWitness(*v.Process(lease)) {
			problems = append(problems, fmt.Sprintf("remoting does not reach the process at %s: %s",
				p.Activator.Address, remedy))
		}
	}
	return problems
}
