package proceduretest

import (
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"strings"
)

// changing matches a command that changes a host, a group or the operator's directory. bash reads
// the expression, too.
var changing = regexp.MustCompile(`scp |sed -E?i|mv |rm |mkdir |tar -x|lvextend|-X POST|> ?[a-z]|` +
	`systemctl (start|stop|restart|enable|disable)|` +
	`raftctl (certs|backup|snapshot|restore|recover|wal set-aside|grains skip)|` +
	`raftctl process (drain|remove)`)

// interruptedCode is the exit code of an interrupted block.
const interruptedCode = 130

// stopper is a line that precedes a block. Before each command, it ends the script if it has
// counted enough changing commands in the line of the interruption.
const stopper = `trap '((CHANGES < %d)) || exit %d; ` +
	`if ((LINENO == FIRST_LINE + %d)) && [[ $BASH_COMMAND =~ $CHANGING ]]; then ((++CHANGES)); fi' ` +
	"DEBUG; FIRST_LINE=$LINENO\n"

// An Interruption is a place at which a block stops, as after Ctrl-C or the loss of a connection.
type Interruption struct {
	Block string
	// Line and Pass count from 1. The block stops when this line has changed something in this
	// pass of its loop.
	Line, Pass int
	// Variables are further variables of the block, with which it reaches the line.
	Variables []string
}

// String returns a name for a subtest.
func (i Interruption) String() string { return fmt.Sprintf("line-%d-pass-%d", i.Line, i.Pass) }

// ChangingLines returns the numbers of the lines of a script after which an interruption leaves
// work undone.
func ChangingLines(script string) (numbers []int) {
	lines := strings.Split(strings.TrimSpace(script), "\n")
	for k, line := range lines {
		isEnd := k == len(lines)-1 && !strings.HasSuffix(line, "done")
		if changing.MatchString(line) && !isEnd {
			numbers = append(numbers, k+1)
		}
	}
	return numbers
}

// Interrupt makes the next [Site.Run] of a block stop, and then run again from its start. The test
// fails if that never happens.
func (s *Site) Interrupt(i Interruption) {
	s.interruption = &i
	s.t.Cleanup(func() {
		if s.interruption != nil && !s.t.Failed() {
			s.t.Errorf("the block %q has not run", i.Block)
		}
	})
}

// runInterrupted runs a block up to the pending interruption.
func (s *Site) runInterrupted(variables []string) {
	s.t.Helper()
	i := s.interruption
	s.interruption = nil
	script, err := block(s.Pages, i.Block)
	must(s.t, err)
	out, err := s.Shell(fmt.Sprintf(stopper, i.Pass, interruptedCode, i.Line)+script,
		append([]string{"CHANGING=" + changing.String()}, variables...)...)
	if exit, ok := errors.AsType[*exec.ExitError](err); !ok || exit.ExitCode() != interruptedCode {
		s.t.Fatalf("the block %q: got %v, want a stop in line %d\n%s", i.Block, err, i.Line, out)
	}
	s.t.Logf("the block %q has stopped in line %d:\n%s", i.Block, i.Line, out)
}
