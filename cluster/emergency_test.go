package raftcluster

import (
	"errors"
	"flag"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	"example.com/raftactor/admin"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/internal/harness/waittest"
	raftnode "example.com/raftactor/node"
	"example.com/raftactor/persist"
)

var everyStep = flag.Bool("every", false,
	"run each emergency with each program: whole, and interrupted at each of its steps")

// stepTime is that of a sync, or of a round trip, in a procedure that is to be interrupted.
const stepTime = 20 * time.Millisecond

// stepsMax is above the number of steps of any procedure.
const stepsMax = 100

var sitePrograms = map[string]siteProgram{
	"one value":      {groups: []string{"bank"}},
	"many groups":    {groups: []string{"bank", "bob", "eve"}, listsGroups: true},
	"durable grains": {grains: []string{"ann", "bob", "eve", "joe", "kim", "sue"}},
}

var emergencies = map[string]struct {
	run func(*site)
	// Without -every, only this program runs, with an interruption in the middle of the procedure.
	usualProgram string
	usualStep    int
}{
	"heal":    {(*site).heal, "durable grains", 4},
	"repair":  {(*site).repair, "many groups", 4},
	"recover": {(*site).recover, "many groups", 3},
	"restore": {(*site).restore, "one value", 6},
	"delete":  {(*site).delete, "many groups", 7},
}

func TestEmergenciesEndWithAllDataAndNoProblem(t *testing.T) {
	for name, emergency := range emergencies {
		// try reports whether the procedure has ended before the step killAt.
		try := func(program string, killAt int) (hasEnded bool) {
			t.Run(fmt.Sprintf("%s/%s/%d", name, program, killAt), func(t *testing.T) {
				simtest.Run(t, func(t *testing.T, w *simtest.World) {
					s := newSite(t, w, sitePrograms[program])
					s.killAt = killAt
					defer func() { hasEnded = killAt > 0 && !s.wasInterrupted }()
					emergency.run(s)
					s.expectWhole()
				})
			})
			return hasEnded
		}
		if !*everyStep {
			if try(emergency.usualProgram, emergency.usualStep) {
				t.Errorf("%s has ended before its interruption", name)
			}
			continue
		}
		for program := range sitePrograms {
			for step := range stepsMax {
				if try(program, step) {
					break
				}
			}
		}
	}
}

// expectWhole wants no problem, room for a new group, and all notes without the first machine.
func (s *site) expectWhole() {
	s.awaitJoined(s.machines...)
	s.addGroup("new")
	waittest.Retry(s.T, func() error {
		out, err := s.ctl("status", "--all", "--insecure", "--at", addressesOf(s.machines))
		if err != nil || !strings.Contains(out, "may lose 1 member. Each has a leader") {
			time.Sleep(time.Second)
			return fmt.Errorf("got %s, want no warning", out)
		}
		return nil
	})
	s.awaitHealth()
	s.expectReady()
	s.kill(s.machines[0])
	time.Sleep(time.Second)
	s.write("last note")
}

func (s *site) expectReady() {
	s.Helper()
	for _, m := range s.machines {
		w, request := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/readyz", nil)
		admin.SystemHandler(admin.Options{}, m.System).ServeHTTP(w, request)
		if w.Code != http.StatusOK {
			s.Errorf("%s is not ready: %s", m.Address, w.Body)
		}
	}
}

// interrupt kills a process in the step killAt of an attempt.
func (s *site) interrupt(p *simtest.Process, attempt func() error) error {
	killer := time.AfterFunc(time.Duration(s.killAt)*stepTime-stepTime/4, p.Kill)
	err := attempt()
	s.wasInterrupted = !killer.Stop()
	return err
}

// onDisk changes the directory of a stopped machine. It repeats an interrupted attempt.
func (s *site) onDisk(m *machine, attempt func() error) {
	s.Helper()
	if s.killAt > 0 {
		m.Disk.SetSyncTime(stepTime)
		err := s.interrupt(m.Process, attempt)
		m.Disk.Heal()
		m.Restart()
		if err == nil {
			return
		}
	}
	s.must(attempt())
}

func (s *site) ctlOnDisk(m *machine, args ...string) {
	s.Helper()
	s.onDisk(m, func() error {
		_, err := s.ctl(append(args, m.options.Raft.Dir)...)
		return err
	})
}

// damage stops the last machine, and damages its last command. The others go on.
func (s *site) damage() *machine {
	m := s.machines[2]
	s.kill(m)
	var place *persist.RecordInfo
	s.must(persist.Salvage(m.options.Raft.Dir, func() {}, func(r *persist.RecordInfo) error {
		if r.Entry.Kind == raftnode.EntryCommand {
			place = r
		}
		return nil
	}))
	file, err := os.OpenFile(filepath.Join(m.options.Raft.Dir, place.File), os.O_WRONLY, 0)
	s.must(err)
	_, err = file.WriteAt([]byte("bad byte"), place.Offset)
	s.must(errors.Join(err, file.Close()))
	s.write("during the outage")
	return m
}

func (s *site) heal() {
	m := s.damage()
	m.options.Raft.Heal = true
	if s.killAt > 0 {
		m.Disk.SetSyncTime(stepTime)
		_ = s.interrupt(m.Process, func() error { // the next start goes on
			_, err := raftactor.StoredGroups(m.System, m.options.Raft)
			return err
		})
		m.Disk.Heal()
	}
	s.refill(m)
}

func (s *site) repair() {
	m := s.damage()
	s.ctlOnDisk(m, "wal", "repair", "--yes")
	s.refill(m)
}

// refill starts a damaged or repaired machine, and deletes its former files in the end.
func (s *site) refill(m *machine) {
	s.boot(m)
	if s.killAt > 0 { // also while its members join
		s.kill(m)
		s.boot(m)
	}
	s.awaitJoined(s.machines...)
	time.Sleep(time.Second)
	former, _ := filepath.Glob(filepath.Join(m.options.Raft.Dir, "old-*"))
	_, err := os.Stat(filepath.Join(m.options.Raft.Dir, persist.RepairedFile))
	if err == nil || len(former) == 0 {
		s.Fatalf("got the marker %t and the former files %v, want only files", err == nil, former)
	}
	for _, dir := range former {
		s.must(os.RemoveAll(dir))
	}
}

func (s *site) recover() {
	survivor := s.machines[0]
	s.kill(survivor)
	if _, err := s.ctl("recover", "--all", "--yes", survivor.options.Raft.Dir); err == nil {
		s.Fatal("the recovery of groups that work has succeeded")
	}
	s.kill(s.machines[1:]...)
	s.ctlOnDisk(survivor, "recover", "--all", "--yes")
	s.growFromFirst()
}

func (s *site) restore() {
	backup, first := filepath.Join(s.TempDir(), "monday"), s.machines[0]
	_, err := s.ctl("backup", "--all", backup, "--insecure", "--at", addressesOf(s.machines))
	s.must(err)
	s.kill(s.machines...)
	s.must(os.RemoveAll(first.options.Raft.Dir))
	s.ctlOnDisk(first, "restore", "--all", backup)
	s.growFromFirst()
}

func (s *site) growFromFirst() {
	s.wipe(s.machines[1:]...)
	for _, m := range s.machines {
		s.boot(m)
		s.awaitJoined(m)
	}
}

var advisedDeletion = regexp.MustCompile(`"raftctl (groups delete [^"]+)"`)

// delete deletes the group "bank", and founds it again. A cluster has it beside its partitions.
func (s *site) delete() {
	if len(s.groups) == 0 {
		s.addGroup("bank")
	}
	command := strings.Fields("groups delete --group bank --yes --at " + addressesOf(s.machines))
	if s.killAt > 0 {
		command = s.interruptDeletion(command)
	}
	if command != nil {
		_, err := s.ctl(append(command, "--insecure")...)
		s.must(err)
	}
	for _, m := range s.machines {
		waittest.Retry(s.T, func() error {
			if err := s.values[m]["bank"].Err(); !errors.Is(err, raftactor.ErrDeleted) {
				return fmt.Errorf("%s: got %v, want ErrDeleted", m.Address, err)
			}
			return nil
		})
	}
	s.groups = s.groups[1:]
	delete(s.acknowledged, "bank")
	s.addGroup("bank")
}

// interruptDeletion kills raftctl, and returns the command that finishes its work, if any.
func (s *site) interruptDeletion(command []string) []string {
	operator := s.world.Process()
	operator.SetLink(simtest.Link{Delay: stepTime / 2})
	_ = s.interrupt(operator, func() error {
		system := func() *actor.ActorSystem { return operator.System }
		_, err := runCtl(system, append(command, "--insecure", "--timeout=2s")...)
		return err
	})
	time.Sleep(2 * time.Second)
	hasOtherGroups := len(s.groups)+len(s.grains) > 1
	if hasOtherGroups {
		s.expectReady()
	}
	isDeleted := func(m *machine) bool { return s.values[m]["bank"].Err() != nil }
	hasShrunk := func(m *machine) bool {
		status, _ := s.values[m]["bank"].Status(s.patient())
		return len(status.GetMembers()) < len(s.machines)
	}
	switch {
	case slices.ContainsFunc(s.machines, isDeleted):
		for _, m := range s.machines {
			if !isDeleted(m) && !hasOtherGroups { // the port with the tombstone is closed
				_, err := s.ctl("groups", "delete", "--group=bank", "--yes", "--force",
					"--insecure", "--at", m.Address)
				s.must(err)
				time.Sleep(time.Second) // the members that it knows end, too
			}
		}
		return nil
	case !slices.ContainsFunc(s.machines, hasShrunk):
		return command
	}
	s.kill(s.machines...) // the advice outlasts a restart
	s.boot(s.machines...)
	time.Sleep(5 * time.Second)
	out, err := s.ctl("status", "--all", "--insecure", "--at", s.machines[0].Address)
	advice := advisedDeletion.FindStringSubmatch(out)
	if err == nil || advice == nil {
		s.Fatalf("got %s and %v, want a failure with a command", out, err)
	}
	return strings.Fields(advice[1])
}

func TestAHealedProcessForgetsTheCopiesThatHaveMovedAway(t *testing.T) {
	sampletest.SkipIfQuick(t)
	o := durableOptions
	o.ReplaceAfter = 10 * time.Second
	simulateWith(t, 3, o, func(e *estate) {
		e.awaitHealth()
		e.fill()
		m := e.machines[2]
		e.crash(m)
		e.add(e.up()...)
		e.awaitCopies(4, 4, 4)
		if err := os.Remove(filepath.Join(m.options.Raft.Dir, "0000000000000000.end")); err != nil {
			e.Fatal(err)
		}
		m.options.Raft.Heal = true
		e.start(m)
		e.awaitCopies(3, 3, 3, 3)
		if _, err := os.Stat(filepath.Join(m.options.Raft.Dir, persist.RepairedFile)); err == nil {
			e.Error("the marker of the repair has stayed")
		}
	})
}
