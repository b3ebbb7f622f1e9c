package raftctl

import (
	"testing"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
)

// A listSession has added the item "once" to the group "list" in 8e8b314/workshop.zip.
type listSession struct {
	id, index uint64
	result    string
}

var (
	sessionInSnapshot = listSession{18398527909116691039, 9, "\x004"}
	sessionInLog      = listSession{2263489626447902468, 13, "\x007"}
)

func TestTheGoldenWorkshopWithSessionsOpensWhole(t *testing.T) {
	simulate(t, func(t *testing.T) {
		p := simtest.Of(t).Processes(1)[0]
		p.Options.Dir = unpackGolden(t, "8e8b314/workshop.zip", "store")
		time.Sleep(time.Minute) // the store has later times than the start of the simulation
		expectOutput(t, exitOK, "sound", "wal", "verify", p.Options.Dir)
		expectWorkshop(t, openWorkshop(t, p.System, p.Options), ""+
			"bed 0 9 2000-01-01T00:00:05.11Z 1999-01-03T07:00:00Z [screw]\n"+
			"shelf 1 13 2000-01-01T00:00:07.1116Z 1999-01-04T07:00:00Z [screw]\n"+
			"2 map[leg:-1 screw:-4] [chair[screw] table[screw leg]] false\n", "bed")
		expectListWithSessions(t, p, []listSession{sessionInSnapshot, sessionInLog},
			"one", "two", "three", "once", "four", "five", "once")
	})
}

func TestTheGoldenBackupWithSessionsIsRestoredWhole(t *testing.T) {
	simulate(t, func(t *testing.T) {
		p := simtest.Of(t).Processes(1)[0]
		backup := unpackGolden(t, "8e8b314/workshop.zip", "backup")
		p.Options.Dir = t.TempDir()
		time.Sleep(time.Minute) // the backup has later times than the start of the simulation
		expectOutput(t, exitOK, "2 groups are intact", "verify", backup)
		expectOutput(t, exitOK, "Restored: 2 groups", "restore", "--all", backup, p.Options.Dir)
		expectWorkshop(t, openWorkshop(t, p.System, p.Options), ""+
			"bed 1 9 2000-01-01T00:00:05.11Z 1999-01-03T07:00:00Z [screw]\n"+
			"table 0 7 2000-01-01T00:00:03.11Z 1999-01-02T07:00:00Z [screw]\n"+
			"2 map[screw:-3] [chair[screw]] false\n", "table")
		expectListWithSessions(t, p, []listSession{sessionInSnapshot},
			"one", "two", "three", "once")
	})
}

// expectListWithSessions repeats the command of each session, which must get its stored result and
// add no item.
func expectListWithSessions(
	t *testing.T, p *simtest.Process, sessions []listSession, want ...string,
) {
	t.Helper()
	v := listCalled(t, p.System, "list", p.Options)
	expectList(t, v, want...)
	for _, session := range sessions {
		reply, err := p.System.Root.RequestFuture(v.PID(), &raft.Propose{
			Command: []byte(`"once"`), Session: session.id, Sequence: 1, LowestUnanswered: 1,
		}, time.Minute).Result()
		must(t, err)
		done, _ := reply.(*raft.Proposed)
		if done.GetIndex() != session.index || string(done.GetResult()) != session.result {
			t.Errorf("a repeated command: got %v, want %+v", reply, session)
		}
	}
	expectList(t, v, want...)
}
