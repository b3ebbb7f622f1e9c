package link

import (
	"net"
	"testing"
	"time"
)

func TestKeepalivesFollowTheShorterTimeout(t *testing.T) {
	patient := startSystem(t, func(c *Config) { c.PeerTimeout = time.Hour })
	for name, timeoutMs := range map[string]uint32{"shorter": 50, "unset": 0} {
		near, far := net.Pipe()
		defer near.Close()
		_ = near.SetDeadline(time.Now().Add(time.Minute))
		activity := &Activity{Conn: far}
		patient.Accept(activity, activity, Identity{}, func() {})
		c, h := patient.newConn(near, nil, Identity{}), patient.hello(clientConn, "")
		h.process, h.peerTimeoutMs = 2, timeoutMs
		if err := c.sendHello(h, nil); err != nil {
			t.Fatal(err)
		}
		if err := c.receiveHello(); err != nil || c.remote.peerTimeoutMs != 3_600_000 {
			t.Fatalf("%s: got %v and %+v, want a hello with an hour", name, err, c.remote)
		}
		if _, err := c.frames.read(); err != nil {
			t.Errorf("%s: got %v, want a keepalive", name, err)
		}
	}
}
