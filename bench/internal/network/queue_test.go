package network

import (
	"testing"
	"time"
)

func TestMessagesLeaveByTimeAndThenByArrival(t *testing.T) {
	var q delayQueue
	buffer := make([]byte, 1)
	add := func(due time.Duration, letter byte) {
		buffer[0] = letter
		q.add(epoch.Add(due), 0, buffer)
	}
	want := func(now time.Duration, want string) {
		t.Helper()
		got := ""
		for m, ok := q.takeDue(epoch.Add(now)); ok; m, ok = q.takeDue(epoch.Add(now)) {
			got += string(m.data)
		}
		if got != want {
			t.Errorf("at %v: got %q, want %q", now, got, want)
		}
	}
	add(5*ms, 'e')
	add(2*ms, 'b')
	add(2*ms, 'c')
	add(1*ms, 'a')
	want(ms-1, "")
	want(2*ms, "abc")
	add(3*ms, 'd')
	want(time.Hour, "de")
}
