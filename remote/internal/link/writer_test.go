package link

import (
	"fmt"
	"net"
	"runtime"
	"testing"
	"time"
)

// A fastConn takes all bytes at once.
type fastConn struct{ net.Conn }

func (fastConn) Write(b []byte) (int, error) { return len(b), nil }

// While thousands of members wait for a CPU, a writer that yields waits for a turn of each of them.
// One frame for each such round would delay all votes beyond the election timeout.
func TestAWriterWithABacklogDoesNotWaitForTheTurnsOfOthers(t *testing.T) {
	const groups, roundsMax = 4000, 20
	near, _ := net.Pipe()
	s := startSystem(t, nil)
	c := s.newConn(fastConn{near}, &Activity{Conn: near}, Identity{})
	c.queue, c.remote.frameBytesMax = newQueue(s.cfg.QueueBytesMax), FrameBytesMin
	for k := range groups {
		c.queue.put(item{
			answer: &answer{data: make([]byte, 200)}, answeredGroup: fmt.Sprint(k),
			sender: new(member), bytes: 200,
		}, true)
	}

	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	written := make(chan error)
	go func() { written <- (&writer{conn: c, pace: newPace(nil)}).write() }()
	rounds := 0
	for ; c.queue.size() > 0; rounds++ {
		for start := time.Now(); time.Since(start) < stepTime; { // the members' turns
		}
		runtime.Gosched()
	}
	c.close(errStopped)
	<-written
	if rounds > roundsMax {
		t.Errorf("the backlog has taken %d rounds, want at most %d", rounds, roundsMax)
	}
}
