package raftcluster

import (
	"testing"
	"time"
)

func TestTheEndOfALeaseIsFinal(t *testing.T) {
	l := newLease(1, now())
	if l.extend(now() + time.Hour); l.isValid() {
		t.Error("a lease was extended after its end")
	}
}
