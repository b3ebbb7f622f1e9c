package raftctl

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
)

var indexAndTime = regexp.MustCompile(`(?m)^\d+ 2000-01-01T\d\d:\d\d:\d\d\.\d{3}Z `)

// expectLog runs a log that succeeds, and checks its lines without their indices and times.
func expectLog(t *testing.T, want []string, wantNote string, args ...string) {
	t.Helper()
	code, out, notes := ctl(args...)
	got := strings.TrimSuffix(indexAndTime.ReplaceAllString(out, ""), "\n")
	if code != exitOK || got != strings.Join(want, "\n") || !strings.Contains(notes, wantNote) {
		t.Errorf("%q: got code %d and\n%s%s\nwant\n%s\n%s", args, code, out, notes,
			strings.Join(want, "\n"), wantNote)
	}
}

// purchases returns items of the order "a" with the prices first to last, and their lines.
func purchases(first, last int) (items []item, lines []string) {
	for price := first; price <= last; price++ {
		items = append(items, item{"a", float64(price)})
		lines = append(lines, fmt.Sprintf(`{"Order":"a","Price":%d} => %[1]d`, price))
	}
	return items, lines
}

func withoutResults(lines []string) (commands []string) {
	for _, line := range lines {
		command, _, _ := strings.Cut(line, " => ")
		commands = append(commands, command)
	}
	return commands
}

func TestLogPrintsARangeWithResultsAndErrors(t *testing.T) {
	simulate(t, func(t *testing.T) {
		all := simtest.Of(t).Processes(3)
		members := openShops(t, all...)
		items, lines := purchases(1, 3)
		last := buy(t, members[0], items...)
		buy(t, members[0], item{"\x1b]0;x\a\n\u009b", -1})
		lines = append(lines, `{"Order":"\u001b]0;x\u0007\n\u009b","Price":-1} => error: negative `+
			`price in \u001b]0;x\u0007\n\u009b`)
		for id := range 3 { // the log ends with entries that are no commands
			mustCtl(t, at(all, "transfer", fmt.Sprint(id+1), "--group", "shop")...)
		}
		expectLog(t, lines, "", at(all[:1], "log")...)
		expectLog(t, lines, "", at(all, "log", "--from", "1", "--to", "1000")...)
		expectLog(t, lines[1:3], "",
			at(all, "log", "--from", fmt.Sprint(last-1), "--to", fmt.Sprint(last))...)
		expectLog(t, nil, "no command is in the range", at(all, "log", "--to", "1")...)
		expectOutput(t, exitFailed, "but the log ends at index",
			at(all, "log", "--from", "1000")...)
		expectOutput(t, exitUsage, "want at least --from", at(all, "log", "--from=2", "--to=1")...)
		expectOutput(t, exitUsage, "--follow needs running", "log", "-f", all[0].Options.Dir)

		_, out, _ := ctl(at(all, "log", "--json", "--from", fmt.Sprint(last))...)
		got := regexp.MustCompile(`"time":"2000-01-01T[\d:.]+Z"`).ReplaceAllString(out, "TIME")
		want := fmt.Sprintf(`{"index":%d,TIME,"command":{"Order":"a","Price":3},"result":3}`+"\n"+
			`{"index":%d,TIME,"command":{"Order":"\u001b]0;x\u0007\n\u009b","Price":-1},`+
			`"error":"negative price in \u001b]0;x\u0007\n\u009b"}`+"\n", last, last+1)
		if got != want {
			t.Errorf("got\n%swant\n%s", got, want)
		}
	})
}

func TestLogWorksWhileMembersFail(t *testing.T) {
	for name, fail := range map[string]func(*simtest.Process){
		"killed": (*simtest.Process).Kill, "frozen": (*simtest.Process).Freeze,
	} {
		simulateAs(t, name, func(t *testing.T) {
			all := simtest.Of(t).Processes(3)
			items, lines := purchases(1, 3)
			buy(t, openShops(t, all...)[2], items...)
			for _, p := range all[:2] { // the second one takes the quorum with it
				fail(p)
				defer p.Heal()
				expectLog(t, lines, "", at(all, "log")...)
				time.Sleep(time.Minute)
				expectLog(t, lines, "member 1 does not answer", at(all, "log")...)
			}
			expectLog(t, lines, "the newest commands may be missing", at(all, "log")...)
		})
	}
}

// compactEach makes the members take a snapshot, after which their logs have no older entry.
func compactEach(t *testing.T, all []*simtest.Process, group string) {
	t.Helper()
	time.Sleep(time.Second) // all members have applied the commands
	for k := range all {
		mustCtl(t, at(all[k:k+1], "snapshot", "--group", group)...)
	}
}

func compactingProcesses(t *testing.T) []*simtest.Process {
	all := simtest.Of(t).Processes(3)
	for _, p := range all {
		p.Options.Limits.RetainEntries = -1
	}
	return all
}

func TestLogJoinsTheHistoryAndTheLog(t *testing.T) {
	simulate(t, func(t *testing.T) {
		all := compactingProcesses(t)
		members, dir := openShops(t, all...), all[0].Options.Dir
		items, lines := purchases(1, 2000)
		buy(t, members[0], items[:1990]...)
		compactEach(t, all, "shop")
		buy(t, members[0], items[1990:]...)
		expectLog(t, lines, "", at(all, "log", "--from", "1")...)
		if _, _, notes := ctl(at(all, "log")...); notes != "" {
			t.Errorf("got %s for a complete history", notes)
		}

		all[0].Kill() // the history files lack the commands after the snapshot
		stored := append(lines[:1990:1990], withoutResults(lines[1990:])...)
		_, out, _ := ctl("log", dir, "--from", "1")
		got := strings.ReplaceAll(indexAndTime.ReplaceAllString(out, ""), " (unconfirmed)", "")
		if want := strings.Join(stored, "\n") + "\n"; got != want {
			t.Errorf("got %d bytes that end with\n%s", len(got), got[max(0, len(got)-500):])
		}
	})
}

func TestLogNamesTheOldestIndexOfARangeThatIsGone(t *testing.T) {
	simulate(t, func(t *testing.T) {
		all := compactingProcesses(t)
		for _, p := range all {
			p.Options.HistoryBytes = -1
		}
		members := openShops(t, all...)
		items, lines := purchases(1, 6)
		oldest := buy(t, members[0], items[:3]...) + 1
		compactEach(t, all, "shop")
		for k, m := range members { // a restart empties the histories in memory
			must(t, m.Close(t.Context()))
			all[k].Restart()
		}
		members = openShops(t, all...)
		buy(t, members[0], items[3:]...)
		time.Sleep(time.Minute)
		must(t, members[0].Close(t.Context()))
		gone := fmt.Sprintf("are gone: the oldest available index after them is %d", oldest)
		for _, source := range [][]string{at(all, "log"), {"log", all[0].Options.Dir}} {
			start := time.Now()
			expectOutput(t, exitFailed, gone, append(source, "--from", "4")...)
			expectOutput(t, exitFailed, gone, append(source, "--to", "4")...)
			if took := time.Since(start); took > 5*time.Second {
				t.Errorf("%q took %v", source, took)
			}
		}
		before := fmt.Sprintf("before index %d are gone", oldest)
		expectLog(t, lines[3:], before, at(all, "log")...)
		expectLog(t, withoutResults(lines[3:]), before, "log", all[0].Options.Dir)
		all[1].Freeze()
		defer all[1].Heal()
		expectLog(t, lines[3:], before, at(all, "log")...)
	})
}

func TestLogCrossesTheJumpOfARecoveryAndShowsVersions(t *testing.T) {
	simulate(t, func(t *testing.T) {
		all := simtest.Of(t).Processes(3)
		for version := range uint32(3) {
			for _, p := range all {
				p.Restart()
				p.Options.Version = version + 1
			}
			members := openShops(t, all...)
			buy(t, members[0], item{"a", 1})
			time.Sleep(time.Minute)
			for _, m := range members {
				must(t, m.Close(t.Context()))
			}
			if all = all[:1]; version == 0 {
				mustCtl(t, "recover", all[0].Options.Dir, "--all", "--yes")
			}
		}
		want := regexp.MustCompile(`^{"index":\d,.*"version":1,.*\n` +
			`{"index":\d{15},.*"version":2,.*\n.*"version":3,.*\n$`)
		_, stored, notes := ctl("log", all[0].Options.Dir, "--from", "1", "--json")
		all[0].Restart()
		openShops(t, all...)
		_, running, _ := ctl(at(all, "log", "--from", "1", "--json")...)
		if !want.MatchString(stored) || !want.MatchString(running) {
			t.Errorf("got\n%s%sand\n%swant %v", stored, notes, running, want)
		}
	})
}

func TestLogNamesAHoleInAHistory(t *testing.T) {
	simulate(t, func(t *testing.T) {
		all := compactingProcesses(t)
		members, dir := openShops(t, all...), all[0].Options.Dir
		items, lines := purchases(1, 3)
		var indices []uint64
		for _, i := range items { // each gets a file
			indices = append(indices, buy(t, members[0], i))
			compactEach(t, all, "shop")
		}
		must(t, members[0].Close(t.Context()))
		files, err := filepath.Glob(filepath.Join(dir, "history", "*.hist"))
		must(t, err)
		must(t, os.WriteFile(files[1], make([]byte, 4096), 0o600))
		hole := fmt.Sprintf("indices %d to %d are gone", indices[0]+1, indices[1])
		expectLog(t, []string{lines[0], lines[2]}, hole, "log", dir)
		expectOutput(t, exitFailed, hole, "log", dir, "--from", "1")
		expectLog(t, lines[:1], "", "log", dir, "--from", "1", "--to", fmt.Sprint(indices[0]))
		expectLog(t, lines[2:], "", "log", dir, "--from", fmt.Sprint(indices[2]))
	})
}

// A repeated command is in the log twice, and would look like the cause of a wrong total.
func TestLogOfAStateMachineOmitsRepeatedCommands(t *testing.T) {
	simulate(t, func(t *testing.T) {
		all := simtest.Of(t).Processes(1)
		m, dir := openLines(t, all[0].System, all[0].Options), all[0].Options.Dir
		request := func(message any) any {
			reply, err := all[0].System.Root.RequestFuture(m.PID(), message, time.Minute).Result()
			must(t, err)
			return reply
		}
		session := request(&raft.OpenSession{}).(*raft.SessionOpened).Session
		proposeTwice := func(sequence uint64, command string) {
			for range 2 {
				request(&raft.Propose{
					Command: []byte(command), Session: session, Sequence: sequence,
					LowestUnanswered: 1,
				})
			}
		}
		proposeTwice(1, "set \x1b[2J\xff")
		compactEach(t, all, "lines")
		proposeTwice(1, "set \x1b[2J\xff")
		proposeTwice(2, `{"set": 2}`)
		lines := []string{`bytes:"set \x1b[2J\xff"`, `{"set":2}`}
		expectLog(t, lines, "no history has the result of 2 commands", at(all, "log")...)
		time.Sleep(time.Minute) // the member records that they are committed
		must(t, m.Close(t.Context()))
		expectLog(t, lines, "no history has the result of 2 commands", "log", dir)
		expectOutput(t, exitOK, "it lacks 1 later command in", "show", dir)
		expectOutput(t, exitOK, `Z","commandBase64":"c2V0IBtbMkr/"}`, "log", dir, "--json")
		all[0].Restart()
		openLines(t, all[0].System, all[0].Options)
		expectOutput(t, exitOK, `,"{\"set\": 2}"]`, at(all, "show")...)
	})
}

func TestLogMarksCommandsThatMayNotBeCommitted(t *testing.T) {
	simulate(t, func(t *testing.T) {
		all := simtest.Of(t).Processes(3)
		members := openShops(t, all...)
		mustCtl(t, at(all, "status", "--wait")...)
		mustCtl(t, at(all, "transfer", "1", "--group", "shop")...)
		buy(t, members[0], item{"a", 1})
		time.Sleep(time.Minute)
		all[0].Silence()
		defer all[0].Heal()
		members[0].Submit(withDeadline(t), item{"a", 2})
		time.Sleep(100 * time.Millisecond)
		all[0].Kill()
		expectOutput(t, exitOK, `"Price":2} (unconfirmed)`+"\n", "log", all[0].Options.Dir)
		expectOutput(t, exitOK, `"Price":2},"unconfirmed":true}`, "log", all[0].Options.Dir, "--json")
		expectOutput(t, exitFailed, "2 commands (1 unconfirmed)", "show", all[0].Options.Dir)
	})
}

// A watchedOutput is the output of a command that is still running.
type watchedOutput struct {
	mu   sync.Mutex
	text strings.Builder
}

func (o *watchedOutput) Write(b []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.Write(b)
}

func (o *watchedOutput) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.String()
}

func TestLogFollowsAcrossARestartOfAllMembers(t *testing.T) {
	simulate(t, func(t *testing.T) {
		all := simtest.Of(t).Processes(3)
		members := openShops(t, all...)
		items, _ := purchases(1, 40)
		end := buy(t, members[0], items[0]) + 30
		var out, notes watchedOutput
		code := make(chan int)
		go func() {
			code <- Run(newSystem, at(all, "log", "-f", "--json", "--to", fmt.Sprint(end)), &out, &notes)
		}()
		time.Sleep(time.Minute)
		buy(t, members[0], items[1])
		if time.Sleep(time.Second); strings.Count(out.String(), "\n") != 2 {
			t.Errorf("got %q, want two commands at once", out.String())
		}
		for k, m := range members {
			_ = m.Close(t.Context())
			all[k].Restart()
		}
		time.Sleep(time.Minute)
		buy(t, openShops(t, all...)[0], items[2:]...)
		if got := <-code; got != exitOK || notes.String() != "raftctl: no member replies; waiting\n" {
			t.Errorf("got code %d and %q", got, notes.String())
		}
		var c struct{ Index, Result uint64 }
		for k, line := range strings.Fields(out.String()) {
			if must(t, json.Unmarshal([]byte(line), &c)); c.Result != uint64(k+1) {
				t.Fatalf("got %s as command %d", line, k+1)
			}
		}
		if c.Index != end {
			t.Errorf("got %d as the last index, want %d", c.Index, end)
		}
	})
}
