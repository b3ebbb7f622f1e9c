package proceduretest

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
)

// changing matches a command that changes a host, a group or the operator's directory. bash reads
// the expression, too.
var changing = regexp.MustCompile(`(send(_[a-z]+)?|set_env|create_env|rename_in_env|certify|` +
	`drain|take_snapshots|remove_process|back_up|record|copy_store|rewrite|mv|rm|mkdir) ["A-Z-]|` +
	`(swap|start)_program "|hand_over "|` +
	`send_backup$|tar -xf - -C "[$]import|lvextend -|-X POST|> ?"[$](both|summary)|` +
	`systemctl (start|stop|restart|enable|disable)|raftctl (snapshot|restore|recover|grains skip)`)

// interruptedCode is the exit code of an interrupted script.
const interruptedCode = 130

// stopper is a file that bash reads before a script. Before each command of the script itself, it
// ends the script if it has counted enough changing commands in the line of the interruption.
const stopper = `unset BASH_ENV; CHANGES=0; trap '((CHANGES < %d)) || exit %d; ` +
	`if ((LINENO == %d)) && [[ $BASH_COMMAND =~ $CHANGING ]]; then ((++CHANGES)); fi' DEBUG`

// An Interruption is a place at which a script stops, as after Ctrl-C or the loss of a connection.
type Interruption struct {
	Script string
	// Line and Pass count from 1. The script stops when this line has changed something in this
	// pass of its loop.
	Line, Pass int
	// Variables are further variables of the script, with which it reaches the line.
	Variables []string
}

// String returns a name for a subtest.
func (i Interruption) String() string { return fmt.Sprintf("line-%d-pass-%d", i.Line, i.Pass) }

// ChangingLines returns the numbers of the lines of a script after which an interruption leaves
// work undone. A last line that only reports a failure is no work.
func ChangingLines(script string) (numbers []int) {
	lines := strings.Split(strings.TrimSpace(script), "\n")
	last := lines[len(lines)-1]
	if strings.Contains(last, "|| fail ") && !changing.MatchString(last) {
		lines = lines[:len(lines)-1]
	}
	isInFunction := false // a call of the function counts instead
	for k, line := range lines {
		isInFunction = strings.HasSuffix(line, "() {") || isInFunction && line != "}"
		isEnd := k == len(lines)-1 && !strings.HasSuffix(line, "done")
		isDefinition := isInFunction || strings.Contains(line, "() { ") || strings.Contains(line, "=(")
		isCommand := !isDefinition && !strings.HasPrefix(line, "#")
		if changing.MatchString(line) && isCommand && !isEnd {
			numbers = append(numbers, k+1)
		}
	}
	return numbers
}

// Interrupt makes the next [Site.Run] of a script stop, and then run again from its start. The test
// fails if that never happens.
func (s *Site) Interrupt(i Interruption) {
	s.interruption = &i
	s.t.Cleanup(func() {
		if s.interruption != nil && !s.t.Failed() {
			s.t.Errorf("the script %q has not run", i.Script)
		}
	})
}

// runInterrupted runs a script up to the pending interruption.
func (s *Site) runInterrupted(variables []string) {
	s.t.Helper()
	i := s.interruption
	s.interruption = nil
	file := s.Path("stopper")
	must(s.t, os.WriteFile(file, fmt.Appendf(nil, stopper, i.Pass, interruptedCode, i.Line), 0o600))
	out, err := s.try(i.Script, variables, "BASH_ENV="+file, "CHANGING="+changing.String())
	if exit, ok := errors.AsType[*exec.ExitError](err); !ok || exit.ExitCode() != interruptedCode {
		s.t.Fatalf("the script %q: got %v, want a stop in line %d\n%s", i.Script, err, i.Line, out)
	}
	s.t.Logf("the script %q has stopped in line %d:\n%s", i.Script, i.Line, out)
}
