package link

import (
	"testing"
	"testing/synctest"
	"time"
)

// A steadySocket sends so many bytes in a second.
type steadySocket struct{ bytesPerSecond, unsent int }

func (s *steadySocket) AwaitSent(bytesMax int) {
	if excess := s.unsent - bytesMax; excess > 0 {
		time.Sleep(time.Duration(excess) * time.Second / time.Duration(s.bytesPerSecond))
		s.unsent = bytesMax
	}
}

func TestAStepFollowsTheRateOfItsSocket(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := new(steadySocket)
		p := newPace(s)
		for _, s.bytesPerSecond = range []int{1e6, 1e10, 1e4, 12e6, 256e3} {
			for range 20 {
				s.unsent += p.stepBytes
				p.onWritten(p.stepBytes, time.Now())
			}
			ideal := s.bytesPerSecond / int(time.Second/stepTime)
			if ideal = min(max(ideal, stepBytesMin), stepBytesMax); p.stepBytes < ideal/2 ||
				p.stepBytes > 2*ideal {
				t.Errorf("got steps of %d bytes at %d bytes per second, want about %d", p.stepBytes,
					s.bytesPerSecond, ideal)
			}
		}
	})
}

func TestATrickleChangesNoStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPace(new(steadySocket))
		for range 1000 {
			time.Sleep(stepTime)
			p.onWritten(1<<10, time.Now())
		}
		if p.stepBytes != stepBytesFirst {
			t.Errorf("got steps of %d bytes, want %d", p.stepBytes, stepBytesFirst)
		}
	})
}
