package main

import (
	"fmt"
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/raftactortest"
)

func TestWritesAreDeterministicAndSurvive(t *testing.T) {
	err := raftactortest.Check(raftactor.Options{Version: version}, apply,
		write{Key: "a", TTL: time.Second}, write{Key: "b", TTL: time.Hour}, write{Key: "b"},
		write{Key: "c", TTL: time.Hour}, write{Key: "a", Expected: new(uint64)})
	if err != nil {
		t.Error(err)
	}
}

// With a command for each key, keys would expire more slowly than clients can write them.
func TestOneCommandExpiresManyKeys(t *testing.T) {
	var s store
	start := raftactor.Meta{Time: time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)}
	for i := range expiredMax + 2 {
		_, _ = apply(&s, write{Meta: start, Key: fmt.Sprint(i), TTL: time.Duration(1+i) * time.Second})
	}
	_, expire, _ := s.Alarm()
	expire.Time = start.Time.Add((expiredMax + 1) * time.Second)
	for _, want := range []int{expiredMax, 1, 0} {
		if got, _ := apply(&s, expire); len(got.Expired) != want {
			t.Errorf("got %d keys, want %d", len(got.Expired), want)
		}
	}
	if s.Entries.Len() != 1 || s.Expiring.Len() != 1 {
		t.Errorf("got %d keys and %d times, want one", s.Entries.Len(), s.Expiring.Len())
	}
}
