package main

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

// runVariable makes the test binary run the program instead of the tests.
const runVariable = "BOLT_TEST_RUN"

func TestMain(m *testing.M) {
	if os.Getenv(runVariable) != "" {
		main()
		return
	}
	os.Exit(m.Run())
}

func command(t *testing.T, dir string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-db", filepath.Join(dir, "words.db"))
	cmd.Env = append(os.Environ(), runVariable+"=1", "RAFTACTOR_DIR="+filepath.Join(dir, "raft"))
	return cmd
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// The process is killed while it counts. Only the word in flight may be missing afterwards.
func TestEachWordCountsOnceAfterAKill(t *testing.T) {
	dir, printed := t.TempDir(), 0
	for round := range 5 {
		cmd := command(t, dir)
		cmd.Stdin = strings.NewReader("?a\n" + strings.Repeat("a\n", 10_000))
		cmd.Stderr = t.Output()
		out, err := cmd.StdoutPipe()
		check(t, err)
		check(t, cmd.Start())
		lines, read := bufio.NewScanner(out), 0
		for ; lines.Scan(); read++ {
			got, err := strconv.Atoi(lines.Text())
			check(t, err)
			if got != printed+1 && (read > 0 || got != printed) {
				t.Fatalf("round %d, line %d: got the count %d after %d", round, read, got, printed)
			}
			if printed = got; read == 20 {
				check(t, cmd.Process.Kill())
			}
		}
		if err := cmd.Wait(); read <= 20 {
			t.Fatalf("round %d: the program has ended after %d lines: %v", round, read, err)
		}
	}
}

func TestALostDatabaseIsBuiltAgain(t *testing.T) {
	dir := t.TempDir()
	words, err := openCounts(filepath.Join(dir, "words.db"))
	check(t, err)
	member, err := raftactor.OpenMachine(actor.NewActorSystem(), "words",
		raftactor.Options{Dir: filepath.Join(dir, "raft")}, func() raft.Machine { return words })
	check(t, err)
	for range 2 {
		check(t, member.Backup(t.Context(), io.Discard)) // takes a snapshot
		_, err := member.Client().Propose(t.Context(), []byte("a"))
		check(t, err)
	}
	check(t, member.Close(t.Context()))
	check(t, words.db.Close())
	check(t, os.Remove(filepath.Join(dir, "words.db")))
	for want := 3; want <= 4; want++ {
		cmd := command(t, dir)
		cmd.Stdin, cmd.Stderr = strings.NewReader("\na\n"), t.Output()
		if got, err := cmd.Output(); err != nil || string(got) != fmt.Sprintln(want) {
			t.Fatalf("got %q, %v, want %d", got, err, want)
		}
	}
}

func TestADatabaseWithoutItsLogIsRefused(t *testing.T) {
	dir := t.TempDir()
	run := func() ([]byte, error) {
		cmd := command(t, dir)
		cmd.Stdin = strings.NewReader("a\n")
		return cmd.CombinedOutput()
	}
	_, err := run()
	check(t, err)
	check(t, os.RemoveAll(filepath.Join(dir, "raft")))
	if got, err := run(); err == nil || !strings.Contains(string(got), "move the machine's data") {
		t.Errorf("got %s, %v, want an error with the remedy", got, err)
	}
}
