package main

import (
	"time"

	"example.com/raftactor"
)

// A clock has a number of alarms that are all due.
type clock struct{ Due, Rung int }

// A tick rings an alarm if Set is zero. Otherwise it sets the number of due alarms, and a negative
// number means none.
type tick struct {
	raftactor.Meta
	Set int
}

func (c *clock) Alarm() (time.Time, tick, bool) {
	return time.Unix(int64(c.Rung), 0), tick{}, c.Due > 0
}

func applyTick(c *clock, k tick) (int, error) {
	if k.Set != 0 {
		c.Due = max(k.Set, 0)
	} else if c.Due > 0 {
		c.Due, c.Rung = c.Due-1, c.Rung+1
	}
	return c.Due, nil
}

var isSilent = raftactor.NewQuery("isSilent", func(c *clock, _ int) (bool, error) {
	return c.Due == 0, nil
})

// alarms compares an alarm with a single command, and a state that has alarms with one that has
// none.
func alarms(t *table) {
	plain, clocks := newGroup(t, setup{}, addStep), newGroup(t, setup{}, applyTick)
	t.add("alarm/Propose-1-in-flight", "", singleCalls, plain.propose(leader, 1, smallStep))
	t.add("alarm/due", "alarm/Propose-1-in-flight", singleCalls, func(n int) {
		h := clocks()[leader]
		must(h.Propose(background, tick{Set: n}))
		for isOver, err := range isSilent.Watch(background, h, 0) {
			if must(isOver, err) {
				return
			}
		}
	})
	t.add("alarm/Propose", "", manyCalls, plain.propose(leader, inFlight, smallStep))
	t.add("alarm/Propose-with-Alarmer", "alarm/Propose", manyCalls,
		clocks.propose(leader, inFlight, tick{Set: -1}))
}
