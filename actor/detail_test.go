package raft

import (
	"bytes"
	"testing"
)

// An echo returns each command as its result. What follows a "|" is the detail.
type echo struct{ journal }

func (e *echo) Apply(c Command) ([]byte, error) {
	_, err := e.journal.Apply(c)
	return c.Data, err
}

func (*echo) SplitResult(whole []byte) (result, detail []byte) {
	if k := bytes.IndexByte(whole, '|'); k >= 0 {
		return whole[:k], whole[k:]
	}
	return whole, nil
}

func spawnEcho(t *testing.T) *fixture {
	f := newFixture(t, 1)
	f.configure = func(c *Config) { c.SessionBytesMax = 200 }
	f.spawnWith(1, func() Machine { return &echo{} })
	f.elect()
	return f
}

// A member of an older release has no details, and must evict the same sessions.
func TestADetailEvictsNoSession(t *testing.T) {
	f := spawnEcho(t)
	detail := "|" + string(make([]byte, 200))
	request := inSession(f.openSession(1), 1, 1, "text"+detail)
	for range 2 {
		got := done[*Proposed](f, 1, request)
		if string(got.Result) != "text" || string(got.Detail) != detail {
			t.Errorf("got %q with the detail %q", got.Result, got.Detail)
		}
	}
}

// A member of an older release would take the detail for a part of the result.
func TestASnapshotHasNoDetails(t *testing.T) {
	f := spawnEcho(t)
	request := inSession(f.openSession(1), 1, 1, "text|detail")
	done[*Proposed](f, 1, request)
	done[*SnapshotTaken](f, 1, &TakeSnapshot{})
	f.stop(1)
	f.spawn(1, &journal{})
	if got := done[*Proposed](f, 1, request).Result; string(got) != "text" {
		t.Errorf("got %q, want \"text\"", got)
	}
}
