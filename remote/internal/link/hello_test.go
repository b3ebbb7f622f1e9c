package link

import (
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"example.com/raftactor/internal/observe/raftstatus"
)

func TestAHelloNamesItsReleaseAndNeedsFragments(t *testing.T) {
	s := startSystem(t, func(*Config) {})
	for acceptsFragments, want := range map[bool]string{
		true:  raftstatus.Release + " <nil>",
		false: "runs raftactor 0.3 or earlier: upgrade it to " + raftstatus.LastRelease,
	} {
		near, far := net.Pipe()
		defer near.Close()
		_ = near.SetDeadline(time.Now().Add(time.Minute))
		activity := &Activity{Conn: far}
		s.Accept(activity, activity, Identity{}, func() {})
		c, h := s.newConn(near, nil, Identity{}), s.hello(clientConn, "")
		h.process, h.release, h.acceptsFragments = 2, "", acceptsFragments
		if err := c.sendHello(h, nil); err != nil {
			t.Fatal(err)
		}
		err := c.receiveHello()
		if got := fmt.Sprint(c.remote.release, " ", err); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
