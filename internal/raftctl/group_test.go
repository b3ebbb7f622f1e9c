package raftctl

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/sampletest"
)

// The commands for a running group show it and change it, and their exit code says whether it works.
func TestRunningGroup(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		addresses := []string{freeAddress(t), freeAddress(t), freeAddress(t)}
		founders := fmt.Sprintf("1=%s,2=%s,3=%s", addresses[0], addresses[1], addresses[2])
		var members []*raftactor.Value[int, int, int]
		for id := uint64(1); id <= 3; id++ {
			v, err := raftactor.Open(newSystem(), "sum",
				raftactor.Options{ID: id, Founders: founders, Insecure: true, InMemory: true},
				func(sum *int, n int) (int, error) { *sum += n; return *sum, nil })
			must(t, err)
			defer v.Close(context.Background())
			members = append(members, v)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		_, err := members[0].Propose(ctx, 1)
		must(t, err)
		expect := func(code int, want string, args ...string) {
			t.Helper()
			args = append(args, "--at", addresses[0], "--group", "sum", "--insecure")
			got, stdout, stderr := ctl(args...)
			if got != code || !strings.Contains(stdout+stderr, want) {
				t.Errorf("%v: got code %d and\n%s%s\nwant code %d and %q", args, got, stdout,
					stderr, code, want)
			}
		}
		status := []string{
			"status", "--group", "sum", "--insecure",
			"--at", freeAddress(t) + "," + addresses[0],
		}
		if code := awaitOutput(t, "works, and may lose 1 member.", status...); code != exitOK {
			t.Errorf("got code %d", code)
		}
		expectOutput(t, exitUsage, "either --tls", "status", "--group", "sum", "--at", addresses[0])
		for _, command := range []string{"status", "events"} {
			_, stdout, _ := ctl(command, "--json", "--at", addresses[0], "--group", "sum",
				"--insecure")
			lines := strings.Split(strings.TrimSpace(stdout), "\n")
			if len(lines) < 3 || slices.ContainsFunc(lines,
				func(line string) bool { return !json.Valid([]byte(line)) }) {
				t.Errorf("%s: got %s, want JSON in each line", command, stdout)
			}
		}
		expect(exitOK, "", "transfer", "1")
		expect(exitOK, "has a snapshot", "snapshot")
		file := filepath.Join(t.TempDir(), "backup")
		expect(exitOK, "has all commands up to index", "backup", file)
		expect(exitFailed, "exists", "backup", file)
		expect(exitFailed, "create that directory", "backup", filepath.Join(file+"s", "b"))
		expect(exitOK, "raftsnp\n", "backup", "-")
		expect(exitOK, `{"member":1,"index":`, "backup", file+"2", "-json")
		_, err = members[0].Propose(ctx, 0)
		must(t, err)
		expect(exitOK, `{"member":1,"index":`, "snapshot", "-json")
		dir := t.TempDir()
		if code, _, stderr := ctl("restore", file, dir); code != exitOK {
			t.Fatalf("restoring: %s", stderr)
		}
		restored, err := raftactor.Open(newSystem(), "sum", raftactor.Options{Dir: dir},
			func(sum *int, n int) (int, error) { *sum += n; return *sum, nil })
		must(t, err)
		defer restored.Close(context.Background())
		if sum, err := restored.Propose(ctx, 1); sum != 2 || err != nil {
			t.Errorf("got %d, %v after restoring, want 2", sum, err)
		}
		expect(exitOK, "INFO leader changed leader=1", "events")
		expect(exitOK, "", "members", "remove", "3")
		expect(exitOK, "", "members", "add", "4", freeAddress(t))
		expect(exitFailed, "no reply", "members", "promote", "4")
		must(t, members[1].Close(ctx))
		awaitOutput(t, "It needs 2 of its 2 voters, and has 1.", status...)
		expect(exitFailed, "{", "status", "--json")
	})
}

// All commands in the guide for operators work, in the situations for which the guide has them.
func TestCommandsInTheGuide(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		guide, err := os.ReadFile("../../docs/operating/troubleshooting.md")
		must(t, err)
		backups, err := os.ReadFile("../../docs/operating/recovery.md")
		must(t, err)
		guide = append(guide, backups...)
		t.Chdir(t.TempDir())
		var hosts, addresses []string
		for id := range 3 {
			hosts, addresses = append(hosts, fmt.Sprint("db", id+1)), append(addresses,
				freeAddress(t))
		}
		if code, _, stderr := ctl(append([]string{"certs", "certs"}, hosts...)...); code != exitOK {
			t.Fatal(stderr)
		}
		founders := fmt.Sprintf("1=%s,2=%s,3=%s", addresses[0], addresses[1], addresses[2])
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		var members []*raftactor.Value[int, int, int]
		for i, host := range hosts {
			v, err := raftactor.Open(newSystem(), "bank", raftactor.Options{
				ID: uint64(i + 1), Founders: founders, Dir: []string{
					"data", "data2",
					"data3",
				}[i], TLS: "certs/" + host,
			}, func(sum *int, n int) (int, error) { *sum += n; return *sum, nil })
			must(t, err)
			defer v.Close(context.Background())
			members = append(members, v)
		}
		_, err = members[0].Propose(ctx, 1)
		must(t, err)
		var online, offline []string
		for _, c := range regexp.MustCompile("`go tool raftctl ([^`]+)`").FindAllSubmatch(guide,
			-1) {
			if command := string(c[1]); strings.Contains(command, "--at") ||
				strings.HasPrefix(command, "certs") {
				online = append(online, command)
			} else {
				offline = append(offline, command)
			}
		}
		if len(online)+len(offline) == 0 {
			t.Fatal("the guide has no command")
		}
		run := func(command string) {
			t.Helper()
			if code, stdout, stderr := ctl(strings.Fields(strings.ReplaceAll(command, "db1:7001",
				addresses[0]))...); code != exitOK {
				t.Errorf("%s: got code %d\n%s%s", command, code, stdout, stderr)
			}
		}
		run("events --at db1:7001 --group bank --tls certs/db1.crt")
		for _, command := range online {
			if strings.HasPrefix(command, "status") { // the removal may have caused an election
				args := strings.Fields(strings.ReplaceAll(command, "db1:7001", addresses[0]))
				awaitOutput(t, "The group works", args...)
				continue
			}
			run(command)
		}
		for _, m := range members {
			must(t, m.Close(ctx))
		}
		for _, command := range offline {
			if strings.Contains(command, "--into") { // the row before has made data a new group
				command = strings.Replace(command, " data ", " data/old-1 ", 1)
			}
			run(command)
		}
	})
}

// A stuck state blocks its snapshot until the channel is closed.
type stuck struct{ until chan struct{} }

func (s stuck) MarshalJSON() ([]byte, error) {
	if s.until != nil {
		<-s.until
	}
	return []byte("0"), nil
}

func (*stuck) UnmarshalJSON([]byte) error { return nil }

func TestTimeoutEndsAStalledBackup(t *testing.T) {
	simulate(t, func(t *testing.T) {
		address, until := freeAddress(t), make(chan struct{})
		v, err := raftactor.Open(newSystem(), "g",
			raftactor.Options{Founders: "1=" + address, Insecure: true, InMemory: true},
			func(s *stuck, n int) (int, error) { s.until = until; return n, nil })
		must(t, err)
		defer v.Close(context.Background())
		defer close(until)
		_, err = v.Propose(withDeadline(t), 1)
		must(t, err)
		awaitOutput(t, "has sent nothing for 300ms", "backup", "-", "--at", address, "--group", "g",
			"--insecure", "--timeout", "300ms")
	})
}
