package proceduretest_test

import (
	"bufio"
	"fmt"
	"net"
	"os/exec"
	"strings"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/suites/proceduretest"
)

// tills are three processes of the program in testdata/till.
type tills struct {
	*testing.T
	programs  proceduretest.Programs
	founders  []string
	dirs      [3]string
	processes [3]*proctest.Process
	sold      int
}

// Release 0.5 evicts sessions by the size of results, and later releases by entries. Each leader
// imposes its rule on all members.
func TestMembersOfTwoReleasesEvictTheSameSessions(t *testing.T) {
	g := newTills(t, "bfb7623")
	for round, releases := range []string{
		"old old old", "new old old", "new old new", "new new new", "old old old",
	} {
		g.restart(strings.Fields(releases))
		g.expectAgreement()
		for turn := range 6 {
			g.ask(turn%3, "lead")
			g.ask((turn+round)%3, "sell")
			g.sold += 100
			g.expectAgreement()
		}
		g.ask(0, "snap") // the others replay the whole log
	}
}

// Clients and followers of each release call a leader of each release.
func TestCallersOfTwoReleasesGetTheirResults(t *testing.T) {
	g := newTills(t, "bfb7623")
	g.restart([]string{"old", "new", "new"})
	for leader := range 2 {
		g.ask(leader, "lead")
		for caller := range 3 {
			g.ask(caller, "crowd")
			g.sold += 100
			if got := g.ask(leader, "state"); !strings.HasPrefix(got, fmt.Sprint(g.sold, " ")) {
				t.Fatalf("got %q, want %d sales", got, g.sold)
			}
		}
	}
}

// newTills builds the program as "new", and as "old" with the release at a commit.
func newTills(t *testing.T, commit string) *tills {
	if !*every {
		t.Skip("it builds an older release: use -every")
	}
	const pkg = "./internal/suites/proceduretest/testdata/till"
	g := &tills{T: t, programs: proceduretest.NewPrograms(t)}
	g.programs.Build(t, "new", ".", pkg)
	g.programs.BuildAt(t, commit, "old", ".", pkg)
	g.reserve()
	return g
}

// reserve chooses the directories and the ports.
func (g *tills) reserve() {
	for k := range g.dirs {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			g.Fatal(err)
		}
		defer l.Close()
		g.dirs[k], g.founders = g.TempDir(), append(g.founders, fmt.Sprint(k+1, "=", l.Addr()))
	}
}

func (g *tills) restart(releases []string) {
	for k, release := range releases {
		g.start(k, release)
	}
}

// start kills a process if it runs, and starts it with further variables.
func (g *tills) start(k int, release string, variables ...string) {
	if g.processes[k] != nil {
		g.processes[k].Kill()
	}
	g.processes[k] = proctest.Start(g.T, fmt.Sprint(release, " till ", k+1),
		g.command(k, release, variables...))
}

func (g *tills) command(k int, release string, variables ...string) *exec.Cmd {
	cmd := exec.Command(g.programs.Path(release))
	cmd.Env = append([]string{
		fmt.Sprint("RAFTACTOR_ID=", k+1), "RAFTACTOR_FOUNDERS=" + strings.Join(g.founders, ","),
		"RAFTACTOR_DIR=" + g.dirs[k], "RAFTACTOR_INSECURE=true",
		"RAFTACTOR_SESSION_BYTES_MAX=65536", "RAFTACTOR_ADDRESS=" + g.address(k),
	}, variables...)
	return cmd
}

func (g *tills) address(k int) string {
	_, address, _ := strings.Cut(g.founders[k], "=")
	return address
}

func (g *tills) ask(k int, order string) string {
	g.Helper()
	fmt.Fprintln(g.processes[k].Input, order)
	answer, err := bufio.NewReader(g.processes[k].Output).ReadString('\n')
	if err != nil {
		g.Fatalf("%s at till %d: %v", order, k+1, err)
	}
	return answer
}

// expectAgreement waits until all have each sale once, at the same indices, and the same number of
// sessions. The last burst has evicted the sessions of all earlier ones, so few are left.
func (g *tills) expectAgreement() {
	g.Helper()
	const sessionsMax = 4
	for end := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		a, b, c := g.ask(0, "state"), g.ask(1, "state"), g.ask(2, "state")
		var count, indexSum, sessions int
		_, err := fmt.Sscan(a, &count, &indexSum, &sessions)
		if err == nil && a == b && b == c && count == g.sold && sessions <= sessionsMax {
			return
		}
		if time.Now().After(end) {
			g.Fatalf("got %q, %q and %q, want %d sales and at most %d sessions", a, b, c, g.sold,
				sessionsMax)
		}
	}
}
