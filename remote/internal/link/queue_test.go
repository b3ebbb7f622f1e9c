package link

import (
	"testing"
	"testing/synctest"
	"time"
)

// A wait saves a frame under load. In a quiet group it would only delay the followers.
func TestACommitNoticeWaitsOnlyIfEntriesUsuallyFollow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newQueue(1 << 20)
		// write sends entries and their notice, pauses, and reports whether the notice has waited.
		write := func(pause time.Duration) (hasWaited bool) {
			q.put(itemOf("g", 0, 128), true)
			<-q.wake
			q.take(nil, noLimit)
			q.put(itemOf("g", 0, 128), false)
			hasWaited = len(q.wake) == 0
			time.Sleep(pause)
			if synctest.Wait(); pause >= coalesceTime && len(q.wake) == 0 {
				t.Errorf("a notice still waits after %v", pause)
			}
			return hasWaited
		}
		const short, long = coalesceTime / 10, 5 * coalesceTime
		for k := range 2 * followedMin {
			if write(long) {
				t.Fatalf("notice %d of a quiet group waits", k+1)
			}
		}
		for k := range 2 * followedMin {
			if got, want := write(short), k >= followedMin; got != want {
				t.Fatalf("notice %d of a busy group waits: %t, want %t", k+1, got, want)
			}
		}
		if write(long); write(long) {
			t.Error("a notice waits, although the last one has waited in vain")
		}
	})
}
