package link

import (
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"example.com/raftactor/internal/observe/raftstatus"
)

func TestAHelloNamesItsReleaseAndAnOldOneIsRefused(t *testing.T) {
	s := startSystem(t, func(*Config) {})
	for release, want := range map[string]string{
		raftstatus.LastRelease: raftstatus.Release + " <nil>",
		"1.0":                  raftstatus.Release + " <nil>",
		"":                     "upgrade it to " + raftstatus.LastRelease + " first",
	} {
		near, far := net.Pipe()
		defer near.Close()
		_ = near.SetDeadline(time.Now().Add(time.Minute))
		activity := &Activity{Conn: far}
		s.Accept(activity, activity, Identity{}, func() {})
		c, h := s.newConn(near, nil, Identity{}), s.hello(clientConn, "")
		h.process, h.release = 2, release
		if err := c.sendHello(h, nil); err != nil {
			t.Fatal(err)
		}
		err := c.receiveHello()
		if got := fmt.Sprint(c.remote.release, " ", err); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
