package link

import "example.com/raftactor/node"

// Heartbeats for each of many idle groups would be expensive, so a leader sends few of them.
// Followers instead detect a lost leader by the keepalives on its system's control connection,
// which serve all groups at once.

// silenceTicks is the number of ticks without a keepalive after which members learn of the silence.
// One silent tick is normal, because the ticks of two systems drift.
const silenceTicks = 2

// sendsHeartbeats reports whether the connection needs a keepalive in every tick.
func (c *conn) sendsHeartbeats() bool { return c.isDialed && c.remote.kind == controlConn }

// reportSilence tells the local members when the peer's keepalives have been missing for
// silenceTicks.
func (c *conn) reportSilence() {
	if c.silentTicks != silenceTicks || c.isDialed || c.remote.kind != controlConn {
		return
	}
	silence := silenceTicks * c.t.cfg.PeerTimeout / ticksPerTimeout
	c.peer.eachMember(func(m *member, id node.ID) {
		if m.silence != nil {
			m.call(func(node.Receiver) { m.silence.Silent(id, silence.Nanoseconds()) })
		}
	})
}
