package proceduretest_test

import (
	"flag"
	"maps"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/suites/proceduretest"
)

var seed = flag.Uint64("seed", 1, "chooses the interruption of a run without -every")

// shortScripts are those among which a run without -every chooses. They need no further program.
var shortScripts = []string{"remove", "replace-all", "move"}

// drillsOfScripts has the procedure for each script that is only a part of one.
var drillsOfScripts = map[string]string{
	"bootstrap": "restart", "backup": "restore", "restore-start": "restore",
	"recover-start": "recover", "add-authority": "change-authority",
}

// fullVariables make a script run the lines that it omits by default.
var fullVariables = map[string][]string{
	"restart": {"backup=yes"},
	"restore": {"program=../db6/opt/app/app"},
}

// interruptions returns each place at which one of some scripts can stop.
func interruptions(t *testing.T, names ...string) (all []proceduretest.Interruption) {
	scripts := proceduretest.HostScripts(t)
	for _, name := range names {
		text := scripts[name].Text(t)
		lines := strings.Split(text, "\n")
		for _, line := range proceduretest.ChangingLines(text) {
			i := proceduretest.Interruption{
				Script: name, Line: line, Pass: 1, Variables: fullVariables[name],
			}
			all = append(all, i)
			// The next run repeats the first pass while the host of the second one is down.
			if strings.Contains(lines[line-1], "disable") && strings.Contains(text, "pairs") {
				i.Pass = 2
				all = append(all, i)
			}
		}
	}
	return all
}

// Each script stops after each command that changes something, and runs again. TestMovingIn does
// the same for its script.
func TestAnInterruptedScriptRunsAgain(t *testing.T) {
	names := slices.Concat(slices.Collect(maps.Keys(procedures)),
		slices.Collect(maps.Keys(drillsOfScripts)))
	if !*every {
		sampletest.SkipUnlessAll(t)
		names = shortScripts
	}
	all := interruptions(t, names...)
	if !*every {
		all = all[rand.New(rand.NewPCG(*seed, 0)).IntN(len(all)):][:1]
	}
	programs := proceduretest.NewPrograms(t)
	programs.Build(t, "app", module, pkg)
	for _, name := range names {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			testInterruptions(t, programs, name, all)
		})
	}
}

// testInterruptions runs the drill of a script once for each of its interruptions.
func testInterruptions(
	t *testing.T, programs proceduretest.Programs, script string, all []proceduretest.Interruption,
) {
	name := script
	if whole, isPart := drillsOfScripts[script]; isPart {
		name = whole
	}
	p := procedures[name]
	program, mode := p.build(t, programs, name), one
	if p.modes != nil {
		mode = p.modes[0]
	}
	for _, i := range all {
		if i.Script != script {
			continue
		}
		t.Run(i.String(), func(t *testing.T) {
			site, isInside := proceduretest.Enter(t, programs, proceduretest.Usual)
			if !isInside {
				return
			}
			site.Install(program, "MODE="+mode)
			site.Interrupt(i)
			d := &drill{t, site, nil, programs, name, mode}
			p.perform(d)
			d.expectNoLooseEnd()
			d.writeToAll()
			d.stop()
			d.expectWrites("")
		})
	}
}

// expectNoLooseEnd wants what an undisturbed run leaves: the running machines are the voters, none
// is drained, and each has the operator's env, which names them and no other machine.
func (d *drill) expectNoLooseEnd() {
	d.Helper()
	env, err := os.ReadFile(d.Path(proceduretest.Operator, "env"))
	d.must(err)
	hostsIn := func(text string) []string {
		hosts := regexp.MustCompile(`db\d`).FindAllString(text, -1)
		slices.Sort(hosts)
		return hosts
	}
	_, join, _ := strings.Cut(string(env), "JOIN=")
	members, err := d.Shell("raftctl members list --json --group bank --at " +
		d.Running()[0] + `:7001 | grep '"voter":true'`)
	d.must(err)
	for what, got := range map[string][]string{
		"Join": hostsIn(join), "env": slices.Compact(hostsIn(string(env))),
		"voters": hostsIn(members),
	} {
		if !slices.Equal(got, d.Running()) {
			d.Errorf("%s: got %v, want %v", what, got, d.Running())
		}
	}
	d.expectEnvEverywhere()
	d.expectGone("DRAINED")
}
