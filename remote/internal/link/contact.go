package link

import (
	"errors"
	"fmt"
	"os"
	"time"
)

type contact uint8

const (
	contactUnknown contact = iota
	contactReachable
	contactUnreachable
)

// Events on the event stream of the actor system.
type (
	// PeerReachable is published when another system is reached for the first time, or again.
	PeerReachable struct{ System, Address string }
	// PeerUnreachable is published when another system cannot be reached, for the first time or
	// after it was reachable.
	PeerUnreachable struct{ Address string }
	// PeerRefused is published when this system or another one refuses a connection, once for each
	// reason.
	PeerRefused struct{ Address, Reason string }
)

// setReachable records that the peer has been reached. A client connection does not clear a recent
// refusal, because a peer that refuses this system's members may still accept its clients.
func (p *peer) setReachable(kind connKind, system string) {
	p.mu.Lock()
	if kind == clientConn && p.refusal != "" && time.Since(p.refusedAt) < refusalAge {
		p.mu.Unlock()
		return
	}
	before := p.contact
	p.contact, p.refusal, p.isSilent = contactReachable, "", false
	p.mu.Unlock()
	if before != contactReachable {
		p.t.cfg.Logger.Info("peer is reachable", "peer", system, "address", p.address)
		p.t.cfg.Publish(PeerReachable{System: system, Address: p.address})
	}
}

// reportFailure reports a failed attempt to connect. While the control connection is open, the peer
// still counts as reachable: after a certificate has expired, a group keeps working over the open
// connections until the certificate is replaced.
func (p *peer) reportFailure(reason error) {
	if p.isProbed.Load() && !p.isUsed() { // from outside, a member's address may lead anywhere
		p.t.cfg.Logger.Debug("probe failed", "address", p.address, "error", reason)
		return
	}
	if !p.outbound[controlConn].isConnected() {
		p.setUnreachable(reason)
	}
	p.reportRefusal(reason)
}

func (p *peer) setUnreachable(reason error) {
	p.mu.Lock()
	before := p.contact
	p.contact = contactUnreachable
	isNew := before != contactUnreachable
	// A host that is silent on an open connection and at the next attempt is lost, or its route is.
	// That deserves a warning at once. The attempt alone proves nothing: a proxy may accept it, and
	// let it time out, after its process has ended.
	isLost := before == contactReachable && p.isSilent && isTimeout(reason)
	isWarning := p.absence.record(isNew, isLost)
	p.mu.Unlock()
	if isWarning {
		p.t.cfg.Logger.Warn("peer is unreachable", "address", p.address, "error", reason)
	} else if isNew {
		p.t.cfg.Logger.Info("peer is unreachable", "address", p.address, "error", reason)
	}
	if isNew {
		p.t.cfg.Publish(PeerUnreachable{Address: p.address})
	}
}

// recordLoss records the reason why an open connection has ended.
func (p *peer) recordLoss(reason error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.isSilent = isTimeout(reason)
}

func isTimeout(err error) bool {
	return os.IsTimeout(err) || errors.Is(err, errTimeout) || errors.Is(err, errHandshakeTimeout)
}

// Each deployment stops and starts all processes, so a peer that is unreachable for a short time is
// normal. Its absence is logged as a warning only in three cases: a reachable peer has timed out
// instead of closing its connections; the absence lasts for absenceMax; or there have been
// absencesMax absences in a row, each beginning within twice absenceMax of the previous one. A
// release and its rollback, each with a canary, stay below that number.
const (
	absenceMax  = 30 * time.Second
	absencesMax = 5
)

// An absence is the latest period in which a peer was unreachable.
type absence struct {
	since time.Time
	// count is the number of absences in quick succession, including this one.
	count     int
	hasWarned bool
}

// record records a failed attempt to connect, and reports whether to log a warning for it.
func (a *absence) record(isNew, isFault bool) (isWarning bool) {
	if isNew {
		if time.Since(a.since) > 2*absenceMax {
			a.count = 0
		}
		*a = absence{since: time.Now(), count: a.count + 1}
	}
	isWarning = !a.hasWarned &&
		(isFault || a.count >= absencesMax || time.Since(a.since) >= absenceMax)
	a.hasWarned = a.hasWarned || isWarning
	return isWarning
}

// reportRefusal logs and publishes err if it is a [*RefusedError], from either side. It does so
// once for each reason.
func (p *peer) reportRefusal(err error) {
	var refused *RefusedError
	if !errors.As(err, &refused) {
		return
	}
	p.mu.Lock()
	isNew := p.refusal != refused.Reason
	p.refusal, p.refusedAt = refused.Reason, time.Now()
	p.mu.Unlock()
	if isNew {
		p.t.metrics.refused.Add(1)
		if p.t.mayWarn("peer refused", p.address, refused.Reason) {
			p.t.cfg.Logger.Error("peer refused", "address", p.address, "reason", refused.Reason)
		}
		p.t.cfg.Publish(PeerRefused{Address: p.address, Reason: refused.Reason})
	}
}

// refusalAge is the time after which a refusal that has not recurred is no longer reported.
const refusalAge = 5 * refusedPause

// Problems returns the current reasons for which messages do not reach other systems.
func (t *Transport) Problems() (reasons []string) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	for address, p := range t.peers {
		p.mu.Lock()
		if p.refusal != "" && time.Since(p.refusedAt) < refusalAge {
			reasons = append(reasons, fmt.Sprintf("the connection with %s is refused: %s", address,
				p.refusal))
		}
		p.mu.Unlock()
		if stalls := p.describeStalls(); stalls != "" {
			reasons = append(reasons, stalls)
		}
	}
	for key, system := range t.misnamed.Range {
		m := key.(*member)
		reasons = append(reasons, fmt.Sprintf("member %d of group %q belongs to system %q, "+
			"and this is system %q: no leader has recorded that yet; if this lasts, check "+
			"the certificate, and upgrade the other members", m.id, m.group, system, t.cfg.System))
	}
	return reasons
}
