package raftctl

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/sampletest"
)

// A workshop is the state with which 065d517 has written workshop.zip. Jobs and Queue share their
// pointers.
type workshop struct {
	Jobs     raftactor.Map[string, *job]
	Queue    []*job
	Stock    raftactor.Map[string, int]
	Finished []string
	IsOpen   bool
}

type job struct {
	Name         string
	Index        uint64
	Ordered, Due time.Time
	Parts        []string
}

type order struct {
	raftactor.Meta
	Op, Job, Part string
	Due           time.Time
}

func (w *workshop) apply(o order) (int, error) {
	switch o.Op {
	case "add":
		j := &job{Name: o.Job, Index: o.Index, Ordered: o.Time, Due: o.Due}
		w.Jobs.Set(j.Name, j)
		w.Queue = append(w.Queue, j)
	case "fit": // the queue sees the part only if the pointer is shared
		j, _ := w.Jobs.Get(o.Job)
		j.Parts = append(j.Parts, o.Part)
		left, _ := w.Stock.Get(o.Part)
		w.Stock.Set(o.Part, left-1)
	case "open":
		w.IsOpen = true
	case "finish":
		if w.IsOpen {
			j := w.Queue[0]
			w.Jobs.Delete(j.Name)
			w.Queue, w.IsOpen = w.Queue[1:], false
			w.Finished = append(w.Finished, fmt.Sprint(j.Name, j.Parts))
		}
	}
	return len(w.Finished), nil
}

// Alarm finishes one job each time that the workshop is opened.
func (w *workshop) Alarm() (time.Time, order, bool) {
	if !w.IsOpen {
		return time.Time{}, order{}, false
	}
	return w.Queue[0].Due, order{Op: "finish"}, true
}

func (w *workshop) describe() string {
	var text strings.Builder
	for name, j := range w.Jobs.All() {
		fmt.Fprintln(&text, name, slices.Index(w.Queue, j), j.Index,
			j.Ordered.Format(time.RFC3339Nano), j.Due.Format(time.RFC3339), j.Parts)
	}
	fmt.Fprintln(&text, len(w.Queue), w.Stock, w.Finished, w.IsOpen)
	return text.String()
}

type workshopValue = raftactor.Value[workshop, order, int]

// finishJob opens the workshop, and waits for its alarm.
func finishJob(t *testing.T, v *workshopValue) {
	t.Helper()
	before, err := v.Propose(withDeadline(t), order{Op: "open"})
	must(t, err)
	for change, err := range v.Watch(withDeadline(t)) {
		must(t, err)
		if len(change.State.Finished) > before {
			return
		}
	}
	t.Fatal("the alarm was not raised")
}

func openWorkshop(t *testing.T, system *actor.ActorSystem, o raftactor.Options) *workshopValue {
	t.Helper()
	v, err := raftactor.Open(system, "workshop", o, (*workshop).apply)
	must(t, err)
	t.Cleanup(func() { must(t, v.Close(context.Background())) })
	return v
}

// expectWorkshop checks the whole state, and then that the queue's first job is the one in Jobs,
// and that its alarm is raised.
func expectWorkshop(t *testing.T, v *workshopValue, want, firstJob string) {
	t.Helper()
	var got string
	must(t, v.Read(withDeadline(t), func(w *workshop) { got = w.describe() }))
	if got != want {
		t.Fatalf("got\n%swant\n%s", got, want)
	}
	_, err := v.Propose(withDeadline(t), order{Op: "fit", Job: firstJob, Part: "knob"})
	must(t, err)
	finishJob(t, v)
	must(t, v.Read(withDeadline(t), func(w *workshop) { got = w.Finished[len(w.Finished)-1] }))
	if want := firstJob + "[screw knob]"; got != want {
		t.Errorf("got the finished job %s, want %s", got, want)
	}
}

// listCalled opens a group whose state is a list.
func listCalled(t *testing.T, system *actor.ActorSystem, name string, o raftactor.Options) *list {
	t.Helper()
	v, err := raftactor.Open(system, name, o, add)
	must(t, err)
	t.Cleanup(func() { must(t, v.Close(context.Background())) })
	return v
}

func loneFounder(t *testing.T, dir string) raftactor.Options {
	at := freeAddress(t)
	return raftactor.Options{Dir: dir, Address: at, Founders: "1=" + at, Insecure: true}
}

func TestTheGoldenWorkshopIsReadWhole(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	o := loneFounder(t, unpackGolden(t, "065d517/workshop.zip", "store"))
	expectOutput(t, exitOK, "sound", "wal", "verify", o.Dir)
	if _, got, _ := ctl("groups", "stored", o.Dir); got != "list\nworkshop\n" {
		t.Errorf("got the groups %q, want list and workshop", got)
	}
	system := newSystem()
	expectWorkshop(t, openWorkshop(t, system, o), ""+
		"bed 0 9 2026-12-26T07:48:02.474773602Z 2020-01-03T07:00:00Z [screw]\n"+
		"desk 2 17 2026-12-26T07:48:02.518569953Z 2020-01-05T07:00:00Z []\n"+
		"shelf 1 11 2026-12-26T07:48:02.475569332Z 2020-01-04T07:00:00Z [screw board]\n"+
		"3 map[board:-1 leg:-1 screw:-4] [chair[screw] table[screw leg]] false\n", "bed")
	expectList(t, listCalled(t, system, "list", o), "one", "two", "three")

	expectList(t, listCalled(t, system, "Gone", o)) // the deletion is finished first
	status, err := listCalled(t, system, "left", o).Status(withDeadline(t))
	must(t, err)
	if status.LastIndex != 0 {
		t.Errorf("a member that has left has founded a group: %v", status)
	}
}

func TestTheGoldenBackupsOfAllGroupsAreRestoredWhole(t *testing.T) {
	simulate(t, testGoldenBackupsOfAllGroups) // a restored member dials the stored addresses
}

func testGoldenBackupsOfAllGroups(t *testing.T) {
	backups := unpackGolden(t, "065d517/workshop.zip", "backups")
	o := loneFounder(t, filepath.Join(t.TempDir(), "restored"))
	expectOutput(t, exitOK, "2 groups are intact", "verify", backups)
	timed(t, exitOK, "cannot check that "+backups+" is complete", "verify", backups)
	expectOutput(t, exitOK, "Restored: 2 groups", "restore", "--all", backups, o.Dir)
	system := newSystem()
	expectWorkshop(t, openWorkshop(t, system, o), ""+
		"bed 1 9 2026-12-26T07:48:02.474773602Z 2020-01-03T07:00:00Z [screw]\n"+
		"shelf 2 11 2026-12-26T07:48:02.475569332Z 2020-01-04T07:00:00Z [screw]\n"+
		"table 0 7 2026-12-26T07:48:02.474150277Z 2020-01-02T07:00:00Z [screw]\n"+
		"3 map[screw:-4] [chair[screw]] false\n", "table")
	expectList(t, listCalled(t, system, "list", o), "one", "two")
}
