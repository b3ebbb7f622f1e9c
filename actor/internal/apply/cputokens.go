package apply

import (
	"runtime"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/platform/persystem"
)

// When a store's log is full, all its groups take their snapshots at once. Go gives each of those
// goroutines 10 ms in turn, so with 100 groups a heartbeat would wait for longer than an election
// timeout. The snapshots of an actor system therefore share a few tokens that limit how many of
// them run at once. A snapshot holds a token only while its state machine produces data, not during
// a write to the disk. A program's own state machine or codec takes no tokens, because it may wait
// for a database or a service, and would keep a token from the others meanwhile.

const (
	// tokensPerProcessor is above one, so that a few snapshots that wait, as for a state on disk,
	// do not slow the others down.
	tokensPerProcessor = 2
	// tokenLease is the time after which a held token is taken back, because the state machine is
	// probably blocked or hangs.
	tokenLease = 100 * time.Millisecond
)

// cpuTokens is a semaphore: it contains an element for each token in use. Nil sets no limit.
type cpuTokens chan struct{}

var tokensOfSystem = persystem.NewSlot(func(*actor.ActorSystem) *cpuTokens {
	tokens := make(cpuTokens, tokensPerProcessor*runtime.GOMAXPROCS(0))
	return &tokens
})

// tokensFor returns the tokens that the snapshots of a state machine take.
func tokensFor(system *actor.ActorSystem, m *hooks.Machine) cpuTokens {
	if !m.HasCPUBoundViews {
		return nil
	}
	return *tokensOfSystem.Of(system)
}

// A tokenHolder takes and returns the tokens for one snapshot. One goroutine uses it.
type tokenHolder struct {
	tokens cpuTokens
	// expiry returns the token at the end of its lease. It is nil unless isHeld has been true.
	expiry *time.Timer
	isHeld bool
}

// take waits for a token, unless the holder has one.
func (h *tokenHolder) take() {
	if h.isHeld || h.tokens == nil {
		return
	}
	h.tokens <- struct{}{}
	if h.isHeld = true; h.expiry == nil {
		h.expiry = time.AfterFunc(tokenLease, func() { <-h.tokens })
	} else {
		h.expiry.Reset(tokenLease)
	}
}

// release returns the token, unless its lease has expired, which has already returned it.
func (h *tokenHolder) release() {
	if h.isHeld && h.expiry.Stop() {
		<-h.tokens
	}
	h.isHeld = false
}
