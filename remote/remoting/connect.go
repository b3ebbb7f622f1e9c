package remoting

import (
	"context"
	"errors"
	"os"
	"syscall"
	"time"

	"example.com/raftactor/internal/platform/protoremote"
	"example.com/raftactor/node"
)

// A phase is a step on the way to a working connection.
type phase uint8

const (
	// probing: the peer's port may be closed, so the transport passes no message to remoting.
	probing phase = iota
	// greeting: the transport sends only hellos and empty packets, until the peer acknowledges the end
	// of the stream. That proves that both directions work, and that no backlog is left.
	greeting
	connected
)

const (
	tickInterval = 100 * time.Millisecond
	// silentTicksMax limits the wait for an acknowledgement. It counts ticks, so that a process
	// that was suspended does not blame its peers.
	silentTicksMax = 50
	// helloTicks is the time between two hellos.
	helloTicks = 5
	// unusedInterval is the time after which a peer without members and messages is removed.
	unusedInterval = 10 * time.Second
	// outageWarningTime is the duration of an outage after which a warning is logged.
	outageWarningTime = 30 * time.Second

	probeWait                    = 100 * time.Millisecond
	probePauseMin, probePauseMax = time.Millisecond, 250 * time.Millisecond
)

var (
	errStopped      = errors.New("the transport has stopped")
	errDisconnected = errors.New("remoting has lost the connection")
	errSilent       = errors.New("it does not answer: check that the process runs, has called " +
		"remoting.New, advertises exactly this address, and reaches this process with the same " +
		"TLS settings")
)

// An outage is the time for which a peer is unreachable. The zero value means none.
type outage struct {
	since      time.Time
	hasWarned  bool
	probePause time.Duration
}

// run is the peer's goroutine.
func (p *peer) run() {
	defer p.stop()
	ticks, checks := time.Tick(tickInterval), time.Tick(unusedInterval)
	for {
		p.reportFailure()
		next := ticks
		if !p.probeIfNeeded() {
			p.reportFailure()
			p.outage.probePause = min(max(2*p.outage.probePause, probePauseMin), probePauseMax)
			next = time.After(p.outage.probePause)
		}
		p.post()
		select {
		case <-p.wakeUps:
		case <-next:
			p.logOutage(p.tick())
		case <-checks:
			if p.t.removeIfUnused(p) {
				return
			}
		case <-p.t.running.Done():
			_ = p.tick()
			p.post() // a peer that stops at the same time waits for this acknowledgement
			return
		}
	}
}

// stop frees the queue, and makes the peer reject further records.
func (p *peer) stop() {
	p.mu.Lock()
	p.phase, p.failure = probing, errStopped
	unsent := p.queue.clear()
	p.mu.Unlock()
	dropAll(unsent)
}

// tick advances the timeouts, and returns the present failure.
func (p *peer) tick() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.isAckDue = p.isAckDue || p.reported != p.received
	if p.phase == greeting || p.phase == connected && (p.acked < p.sent || p.isPosted) {
		p.silentTicks++
	} else {
		p.silentTicks = 0
	}
	if p.silentTicks == silentTicksMax {
		p.fail(errSilent)
	}
	p.isHelloDue = p.phase == greeting && p.silentTicks%helloTicks == 0
	return p.failure
}

func (p *peer) onDisconnected() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.phase, p.isPosted, p.isAckDue = probing, false, false
	p.fail(errDisconnected)
}

// fail marks the peer as unreachable until it answers again. The caller holds mu.
func (p *peer) fail(reason error) {
	p.phase, p.failure, p.isFailureNew = min(p.phase, greeting), reason, true
	p.sent++ // skip a position, so that the peer sees that records were dropped
	p.isHelloDue = true
	p.wake()
}

// reportFailure drops the queue after a failure, and reports the loss.
func (p *peer) reportFailure() {
	p.mu.Lock()
	if !p.isFailureNew {
		p.mu.Unlock()
		return
	}
	p.isFailureNew = false
	unsent := p.queue.clear()
	clear(p.requests) // sent requests may have arrived, so do not Drop them
	p.mu.Unlock()
	dropAll(unsent)
	p.t.eachMember(p.address, (*member).reportUnreachable)
	p.t.system.EventStream.Publish(&node.AddressUnreachable{Address: p.address})
}

// probeIfNeeded reports whether the peer's port is open. Each failed probe is a new failure, so
// that members and clients that have started meanwhile learn of it, too.
func (p *peer) probeIfNeeded() bool {
	p.mu.Lock()
	isNeeded := p.phase == probing
	p.mu.Unlock()
	if !isNeeded {
		return true
	}
	err := probe(p.t.running, p.address)
	if isRefused(err) {
		p.onProcessEnded()
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if err != nil {
		p.failure, p.isFailureNew = err, p.t.running.Err() == nil
		p.sent++ // skip a position, so that the peer sees that records were dropped
	} else if !p.isFailureNew {
		p.phase, p.isHelloDue, p.silentTicks = greeting, true, 0
		p.in.hasEnded.Store(false)
	}
	return p.phase != probing
}

// probe returns an error unless a process listens at an address. The port of a killed process may
// accept connections for a moment, and so may a proxy in front of it. probe therefore waits for the
// first byte of gRPC or, since a server with TLS sends none, for probeWait without a reset.
func probe(ctx context.Context, address string) error {
	conn, err := protoremote.Dial(ctx, address)
	if err != nil {
		return err
	}
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(probeWait)); err != nil {
		return err
	}
	_, err = conn.Read(make([]byte, 1))
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return nil
	}
	return err
}

func isRefused(err error) bool {
	const refusedOnWindows = syscall.Errno(10061)
	return errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, refusedOnWindows)
}

// logOutage logs the beginning and the end of an outage, and warns once if it lasts.
func (p *peer) logOutage(failure error) {
	o, logger := &p.outage, p.t.system.Logger()
	switch {
	case failure == nil:
		if !o.since.IsZero() {
			logger.Info("raft peer is reachable", "address", p.address)
		}
		*o = outage{}
	case o.since.IsZero():
		o.since = time.Now()
		logger.Info("raft peer is unreachable", "address", p.address, "error", failure)
	case !o.hasWarned && time.Since(o.since) >= outageWarningTime:
		o.hasWarned = true
		logger.Warn("raft peer is still unreachable", "address", p.address, "error", failure)
	}
}
