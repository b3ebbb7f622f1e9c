package link

import "example.com/raftactor/node"

// A leader sends few heartbeats. The keepalives of its system's control connection take their
// place, once for all groups.

// silenceTicks is the number of ticks without a keepalive after which members learn of the silence.
// One silent tick is normal, because the ticks of two systems drift.
const silenceTicks = 2

// sendsHeartbeats reports whether the connection needs a keepalive in every tick.
func (c *conn) sendsHeartbeats() bool { return c.isDialed && c.remote.kind == controlConn }

// reportSilence reports to the members here that the peer's keepalives have ended.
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
