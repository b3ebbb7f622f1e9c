package service

import (
	"encoding/json"
	"fmt"
	"log"
	"os"
	"runtime/pprof"
	"strings"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
)

// A Report has the counts of a process since its start.
type Report struct {
	Successes, Failures int
	LastFailure         string
	// OldestCall is the start of the oldest call without a result, or else the present time.
	OldestCall time.Time
	Goroutines Goroutines
	Peers      map[string]Peer // by the address of remoting
}

// Goroutines counts those of a process, without its calls.
type Goroutines struct{ All, OfGRPC int }

// A Peer has the counts for another process.
type Peer struct {
	// Connects and Losses count remoting's events. Each loss sends Terminated to all watchers.
	Connects, Losses int
	Pings, Echoes    int
	// LastEchoed is the time at which the last echoed ping was sent.
	LastEchoed time.Time
}

// A reporter is safe for concurrent use.
type reporter struct {
	mu     sync.Mutex
	report Report            // guarded by mu
	calls  map[int]time.Time // the starts of those without a result; guarded by mu
}

func newReporter(system *actor.ActorSystem) *reporter {
	r := &reporter{report: Report{Peers: map[string]Peer{}}, calls: map[int]time.Time{}}
	system.EventStream.Subscribe(func(event any) {
		switch e := event.(type) {
		case *remote.EndpointConnectedEvent:
			r.update(e.Address, func(p *Peer) { p.Connects++ })
		case *remote.EndpointTerminatedEvent:
			r.update(e.Address, func(p *Peer) { p.Losses++ })
		}
	})
	return r
}

func (r *reporter) update(address string, change func(*Peer)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	p := r.report.Peers[address]
	change(&p)
	r.report.Peers[address] = p
}

// count runs a call, and counts its result.
func (r *reporter) count(number int, call func() error) {
	r.mu.Lock()
	r.calls[number] = time.Now()
	r.mu.Unlock()
	err := call()
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.calls, number)
	if err != nil {
		log.Print("a call has failed: ", err)
		r.report.Failures++
		r.report.LastFailure = err.Error()
	} else {
		r.report.Successes++
	}
}

func (r *reporter) run() {
	for {
		r.countGoroutines()
		for range 5 {
			r.write()
			time.Sleep(100 * time.Millisecond)
		}
	}
}

func (r *reporter) countGoroutines() {
	var profile strings.Builder
	_ = pprof.Lookup("goroutine").WriteTo(&profile, 1) // a Builder has no errors
	_, stacks, _ := strings.Cut(profile.String(), "\n")
	var sum Goroutines
	for stack := range strings.SplitSeq(stacks, "\n\n") {
		var count int
		if _, err := fmt.Sscan(stack, &count); err != nil || strings.Contains(stack, ".load.func") {
			continue
		}
		if sum.All += count; strings.Contains(stack, "google.golang.org/grpc") {
			sum.OfGRPC += count
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.report.Goroutines = sum
}

func (r *reporter) write() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.report.OldestCall = time.Now()
	for _, began := range r.calls {
		if began.Before(r.report.OldestCall) {
			r.report.OldestCall = began
		}
	}
	_ = json.NewEncoder(os.Stdout).Encode(r.report) // the test has ended
}
