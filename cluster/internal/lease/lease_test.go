package lease

import (
	"testing"
	"time"

	"example.com/raftactor/cluster/internal/clock"
)

func TestTheEndOfALeaseIsFinal(t *testing.T) {
	l := New(1, clock.Now())
	if l.extend(clock.Now() + time.Hour); l.IsValid() {
		t.Error("a lease was extended after its end")
	}
}
