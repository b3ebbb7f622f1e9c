package raftctl

import (
	"context"
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

// sellInTime has a mistake: it compares the end of an offer with the clock.
func sellInTime(sold *int, end time.Time) (int, error) {
	if time.Now().Before(end) {
		*sold++
	}
	return 0, nil
}

// A boxOffice has three members, which have sold one seat on an offer that has ended since.
type boxOffice struct {
	t       *testing.T
	p       []*simtest.Process
	members [3]*raftactor.Value[int, time.Time, int]
}

func openBoxOffice(t *testing.T) *boxOffice {
	b := &boxOffice{t: t, p: simtest.Of(t).Processes(3)}
	b.start(0, 1, 2)
	b.sell(10 * time.Second)
	time.Sleep(20 * time.Second)
	return b
}

func (b *boxOffice) start(members ...int) {
	for _, k := range members {
		b.p[k].Restart()
		v, err := raftactor.Open(b.p[k].System, "seats", b.p[k].Options, sellInTime)
		must(b.t, err)
		b.t.Cleanup(func() { v.Close(context.Background()) })
		b.members[k] = v
	}
}

func (b *boxOffice) stop(members ...int) {
	for _, k := range members {
		must(b.t, b.members[k].Close(b.t.Context()))
	}
}

func (b *boxOffice) sell(offer time.Duration) {
	_, err := b.members[2].Propose(withDeadline(b.t), time.Now().Add(offer))
	must(b.t, err)
}

// expect runs a command at one member.
func (b *boxOffice) expect(k, code int, want string, args ...string) {
	b.t.Helper()
	timed(b.t, code, want, at(b.p[k:k+1], args...)...)
}

// recoverFromThird recovers the group from member 3, and lets the others join it.
func (b *boxOffice) recoverFromThird() {
	b.stop(0, 1)
	b.expect(2, exitOK, "1 group", "snapshot", "--all") // without a quorum, as in the script
	b.stop(2)
	mustCtl(b.t, "recover", "--all", b.p[2].Options.Dir, "--yes")
	for _, p := range b.p[:2] {
		mustCtl(b.t, "wal", "set-aside", p.Options.Dir, "--yes")
	}
	b.start(2, 0, 1)
	mustCtl(b.t, at(b.p, "status", "--all", "--joined", "--without=DIVERGED", "--timeout=1m")...)
}

// The steps are those of "A diverged member" in the manual.
func TestTheRightStateSurvivesAWrongMajority(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		b := openBoxOffice(t)
		b.stop(0, 1)
		b.start(0, 1)
		b.sell(0)
		time.Sleep(30 * time.Second)
		b.expect(0, exitOK, "first run raftctl snapshot on it", "status")
		b.expect(0, exitFailed, "a voter that is outvoted", "process", "drain", "--wait")
		b.expect(0, exitOK, "", "process", "resume")
		b.expect(2, exitOK, "may have the only right state", "process", "drain", "--wait")

		b.expect(2, exitOK, "1 group", "snapshot", "--all")
		b.recoverFromThird()
		for k, v := range b.members {
			sold := 0
			if err := v.Read(withDeadline(t), func(s *int) { sold = *s }); sold != 1 {
				t.Errorf("member %d: got %d sales, %v, want 1", k+1, sold, err)
			}
		}
	})
}

func TestAWrongReplayShowsAtOnceInABusyGroup(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		b := openBoxOffice(t)
		b.stop(0)
		b.start(0)
		for range 50 {
			time.Sleep(20 * time.Millisecond)
			b.sell(0)
		}
		b.expect(2, exitOK, "Member 1 has another state", "status")
	})
}
