package durable

import "time"

// A million reminders may be due at once. If all their grains ran, calls would wait seconds for a
// CPU. So a grain with letters waits in a lane, and is admitted for one letter at a time. A grain
// whose turn takes long is presumably blocked and needs no CPU, so it stops counting against
// runningMax. Each kind has its own lane, so that a slow service that blocks all grains of one kind
// does not delay other kinds.

const (
	// runningMax limits the admitted grains of a lane that are not slow.
	runningMax = 64
	// slowTurn is the duration after which a turn counts as slow.
	slowTurn = 50 * time.Millisecond
	// admittedMax limits the admitted grains of a kind in all partitions together, because each has
	// a goroutine.
	admittedMax = 16 << 10
)

// An admission is the status of a grain in its lane.
type admission uint8

const (
	absent admission = iota
	inLine
	admitted
	admittedAndSlow
)

// lanes are guarded by the leader's lock, which is held in all methods of this file.
type lanes struct {
	byKind map[string]*lane
	// searchedAt is the time of the last search for slow turns.
	searchedAt time.Time
}

type lane struct {
	// line lists the grains that wait for admission, in order. When a grain with a suspect letter
	// reaches the head, it moves to suspects, so that the others can overtake it.
	line, suspects []*grain
	// admitted counts the admitted grains, and slow counts those among them whose turn is slow.
	admitted, slow int
}

func (l *lane) waiting() int { return len(l.line) + len(l.suspects) }

// lineUp appends a grain with letters to its lane, unless it is already there or is paused.
func (pl *partitionLeader) lineUp(g *grain) {
	if g.admission != absent || g.pause != nil {
		return
	}
	l := pl.lanes.byKind[g.Kind]
	if l == nil {
		l = &lane{}
		pl.lanes.byKind[g.Kind] = l
	}
	g.admission, l.line = inLine, append(l.line, g)
}

// release ends a grain's admission, if it is admitted. If the grain has more letters, it goes to
// the back of its lane.
func (pl *partitionLeader) release(g *grain) {
	if g.admission < admitted {
		return
	}
	l := pl.lanes.byKind[g.Kind]
	l.admitted--
	if g.admission == admittedAndSlow {
		l.slow--
	}
	g.admission = absent
	pl.service.isolation.leave(pl)
	pl.endIsolation(g)
	if len(g.letters) > 0 {
		pl.lineUp(g)
	}
	pl.admit(l)
}

// admit admits waiting grains up to the lane's limit. It admits none during a handover, or while
// writes arrive faster than they are committed.
func (pl *partitionLeader) admit(l *lane) {
	limit := min(runningMax+l.slow, max(admittedMax/len(pl.service.slots), runningMax))
	for l.admitted < limit && !pl.pending.IsBacklogged() && pl.handover == nil {
		if !pl.advance(l, &l.suspects) && !pl.advance(l, &l.line) {
			return
		}
	}
}

// advance tries to admit the first grain of line, which is l.line or l.suspects. It reports whether
// that grain has left line.
func (pl *partitionLeader) advance(l *lane, line *[]*grain) bool {
	if len(*line) == 0 {
		return false
	}
	g := (*line)[0]
	if err := pl.service.checkDurable(g.Kind); err != nil { // a turn would consume the letter
		pl.failFirstLetter(g, textOf(err))
	}
	switch _, letter := pl.firstLetter(g); {
	case letter == nil || g.pause != nil:
		g.admission = absent
	case line == &l.line && isSuspect(letter):
		l.suspects = append(l.suspects, g)
	case pl.enter(l, g, letter):
		g.admission = admitted
		l.admitted++
	default:
		return false
	}
	(*line)[0], *line = nil, (*line)[1:]
	if g.admission != inLine {
		pl.schedule(g)
	}
	return true
}

// admitAll calls admit for all lanes, and returns the time after which to call it again.
func (pl *partitionLeader) admitAll() (pause time.Duration) {
	pause = pl.service.idle.Stretch(idlePause)
	for _, l := range pl.lanes.byKind {
		if l.waiting() > 0 {
			pl.markSlowGrains()
			pl.admit(l)
		}
		if l.waiting() > 0 {
			pause = slowTurn
		}
	}
	return pause
}

func (pl *partitionLeader) markSlowGrains() {
	now := time.Now()
	if now.Sub(pl.lanes.searchedAt) < slowTurn {
		return
	}
	pl.lanes.searchedAt = now
	for _, t := range pl.turns {
		if g := t.grain; g.admission == admitted && !t.isPending && now.Sub(t.began) >= slowTurn {
			g.admission = admittedAndSlow
			pl.lanes.byKind[g.Kind].slow++
		}
	}
}
