package raftactortest_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/raftactortest"
)

func TestCheckReportsOnlyAnEffectThatDependsOnALostZone(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	type (
		booking  struct{ Starts []time.Time }
		calendar struct {
			Last   time.Time
			Booked map[int64]bool
		}
	)
	for name, c := range map[string]struct {
		apply      func(*calendar, time.Time) (time.Time, error)
		isReported bool
	}{
		"a week later, in the result": {func(_ *calendar, at time.Time) (time.Time, error) {
			return at.AddDate(0, 0, 7), nil
		}, true},
		"a week later, in the state": {func(s *calendar, at time.Time) (time.Time, error) {
			s.Booked = map[int64]bool{at.AddDate(0, 0, 7).Unix(): true}
			return at, nil
		}, true},
		"a week after an earlier command": {func(s *calendar, at time.Time) (time.Time, error) {
			next := s.Last.AddDate(0, 0, 7)
			s.Last = at
			return next, nil
		}, true},
		"stored and returned": {func(s *calendar, at time.Time) (time.Time, error) {
			s.Last = at
			return at.Add(time.Hour), nil
		}, false},
		"a week later in UTC": {func(_ *calendar, at time.Time) (time.Time, error) {
			return at.UTC().AddDate(0, 0, 7), nil
		}, false},
		"printed in an error": {func(_ *calendar, at time.Time) (time.Time, error) {
			return at, fmt.Errorf("%v is taken", at)
		}, false},
	} {
		command := booking{[]time.Time{time.Date(2027, 3, 22, 9, 0, 0, 0, berlin)}}
		apply := func(s *calendar, b booking) (time.Time, error) { return c.apply(s, b.Starts[0]) }
		err := raftactortest.Check(raftactor.Options{}, apply, command, command)
		if (err != nil) != c.isReported || err != nil && !strings.Contains(err.Error(), "zone") {
			t.Errorf("%s: got %v, want a report: %t", name, err, c.isReported)
		}
	}
}
