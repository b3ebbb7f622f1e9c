package repotest_test

import (
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
)

var wine = flag.String("wine", "", "the script that runs programs for Windows; see .ci/windows")

// A tutorial is the service of the tutorial. Its processes have the numbers 1 to 3.
type tutorial struct {
	*testing.T
	dir       string
	raft, web map[int]string // addresses
	processes map[int]*proctest.Process
	visits    int
}

func TestTheTutorialUnderWine(t *testing.T) {
	if *wine == "" {
		t.Skip("run .ci/windows")
	}
	s := newTutorial(t)
	s.raftctl("certs", "./certs", "db1", "db2", "db3")
	for id := range s.raft {
		s.start(id, "visits.exe")
	}
	s.visit(1, 2, 3)
	s.raftctl("status", "--wait", "--at", s.raft[1], "--group", "visits", "--tls", "certs/client")
	out, _ := s.command("raftctl.exe", "wal", "set-aside", `data\1`, "--yes").CombinedOutput()
	if !strings.Contains(string(out), "another store uses the directory") {
		t.Fatalf("got %q, want the lock to protect a store from another process", out)
	}

	// Each process is killed once, and then has to be a part of the quorum.
	for id := 1; id <= 3; id++ {
		s.processes[id].Kill()
		s.visit(id%3 + 1)
		s.start(id, "visits.exe")
		s.visit(id)
	}
	s.raftctl("backup", "visits.backup", "--at", s.raft[1], "--group", "visits", "--tls", "certs/db1")
	s.raftctl("restore", "visits.backup", "restored")

	// The directories move to Linux, and back.
	for _, program := range []string{"visits", "visits.exe"} {
		for _, p := range s.processes {
			p.Kill()
		}
		for id := range s.raft {
			s.raftctl("wal", "verify", fmt.Sprint("data/", id))
			s.start(id, program)
		}
		s.visit(1, 2, 3)
	}
}

// newTutorial builds the program for both systems, and raftctl for Windows.
func newTutorial(t *testing.T) *tutorial {
	s := &tutorial{
		T: t, dir: writeProgram(t, readBlocks(t, "docs/start/tutorial.md")[0].text),
		raft: map[int]string{}, web: map[int]string{}, processes: map[int]*proctest.Process{},
	}
	build := func(system, program, source string) {
		build := exec.Command("go", "build", "-o", filepath.Join(s.dir, program), source)
		build.Env = append(os.Environ(), "GOOS="+system)
		if out, err := build.CombinedOutput(); err != nil {
			t.Fatalf("building %s: %v\n%s", program, err, out)
		}
	}
	build("linux", "visits", filepath.Join(s.dir, "main.go"))
	build("windows", "visits.exe", filepath.Join(s.dir, "main.go"))
	build("windows", "raftctl.exe", module+"/cmd/raftctl")
	for id := 1; id <= 3; id++ {
		s.raft[id], s.web[id] = proxytest.FreeAddress(t), proxytest.FreeAddress(t)
	}
	return s
}

func (s *tutorial) command(program string, arguments ...string) *exec.Cmd {
	words := append([]string{filepath.Join(s.dir, program)}, arguments...)
	if filepath.Ext(program) == ".exe" {
		words = append([]string{*wine}, words...)
	}
	command := exec.Command(words[0], words[1:]...)
	command.Dir = s.dir
	return command
}

func (s *tutorial) raftctl(arguments ...string) {
	s.Helper()
	if out, err := s.command("raftctl.exe", arguments...).CombinedOutput(); err != nil {
		s.Fatalf("raftctl %v: %v\n%s", arguments, err, out)
	}
}

func (s *tutorial) start(id int, program string) {
	command := s.command(program, s.web[id])
	command.Env = append(os.Environ(),
		fmt.Sprintf("RAFTACTOR_FOUNDERS=1=%s,2=%s,3=%s", s.raft[1], s.raft[2], s.raft[3]),
		fmt.Sprint("RAFTACTOR_ID=", id), fmt.Sprint("RAFTACTOR_TLS=certs/db", id),
		fmt.Sprintf("RAFTACTOR_DIR=data/%d ", id)) // with the space that "set X=Y && ..." leaves
	s.processes[id] = proctest.Start(s.T, fmt.Sprint(program, " ", id), command)
}

// visit visits each of the processes, as soon as it listens, and checks the count.
func (s *tutorial) visit(ids ...int) {
	s.Helper()
	for _, id := range ids {
		r, err := http.Get("http://" + s.web[id])
		for start := time.Now(); err != nil && time.Since(start) < time.Minute; {
			time.Sleep(50 * time.Millisecond)
			r, err = http.Get("http://" + s.web[id])
		}
		if err != nil {
			s.Fatal(err)
		}
		got, _ := io.ReadAll(r.Body)
		r.Body.Close()
		s.visits++
		if string(got) != fmt.Sprintln("visit", s.visits) {
			s.Fatalf("process %d: got %s: %s, want visit %d", id, r.Status, got, s.visits)
		}
	}
}
