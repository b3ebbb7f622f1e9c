package client

import (
	"maps"
	"sync"
	"time"

	"example.com/raftactor/internal/platform/persystem"
)

// When the last process of a cluster shuts down, it has no quorum, and closes its groups one after
// the other. If each group's client waited the full time for its commands, the waits would add up.
// So a client that gives up its commands records an outage for the processes of its members. Other
// clients with a member in one of those processes give up sooner: they count the time for which
// their own commands have already been stalled. A caller that allows more time than the recorded
// outage lasted still waits, because the earlier, shorter wait may have ended merely at a slow
// command.

const (
	// stallTimeout is the time without an applied command after which Await gives up. It allows for
	// an election, and for the client's first retry at another member.
	stallTimeout = 5 * time.Second
	// In an outage, commands count as stalled after silenceMin at the earliest, or after
	// rejectionMin if members reject them. The latter is the longest pause before a retry.
	silenceMin, rejectionMin = 500 * time.Millisecond, pauseTicksMax * clientTick
)

// An outage records when a client gave up its commands, and how long they had been stalled.
type outage struct {
	recordedAt time.Time
	stalled    time.Duration
}

func (o outage) isRecent() bool { return time.Since(o.recordedAt) < stallTimeout }

// outages contains the outages that the clients of an actor system have recorded. It is safe for
// concurrent use.
type outages struct {
	mu sync.Mutex
	// last contains the last outage for each address (see [Client.peers]). Guarded by mu.
	last map[string]outage
}

var sharedOutages = persystem.NewSlot[outages](nil)

// record records an outage at peers, because a client has stopped waiting for its commands.
func (s *outages) record(peers []string, p progress) {
	if p.stalled < rejectionMin { // too short for an outage: the caller merely ran out of time
		return
	}
	stalled := min(p.stalled, stallTimeout)
	if last, ok := s.recent(peers); ok {
		stalled = max(stalled, last.stalled)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.last == nil {
		s.last = map[string]outage{}
	}
	maps.DeleteFunc(s.last, func(_ string, o outage) bool { return !o.isRecent() })
	for _, peer := range peers {
		s.last[peer] = outage{time.Now(), stalled}
	}
}

// explains reports whether a recent outage at peers justifies giving up the commands in p. That
// outage must have lasted about as long as the allowed time, or longer. The commands must have been
// stalled equally long, or have been rejected for rejectionMin.
func (s *outages) explains(peers []string, p progress, allowed time.Duration) bool {
	last, ok := s.recent(peers)
	if !ok || allowed > last.stalled+rejectionMin {
		return false
	}
	return p.stalled >= max(last.stalled, silenceMin) || p.isRejected && p.stalled >= rejectionMin
}

func (s *outages) recent(peers []string) (outage, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, peer := range peers {
		if last, ok := s.last[peer]; ok && last.isRecent() {
			return last, true
		}
	}
	return outage{}, false
}
