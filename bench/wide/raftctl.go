package main

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
)

// runRaftctl runs raftctl, and discards its output.
func (t *table) runRaftctl(arguments ...string) {
	t.untimed(func() { t.raftctlOnce.Do(t.buildRaftctl) })
	execute(exec.Command(t.raftctl, arguments...))
}

// buildRaftctl builds raftctl, unless a flag has named it.
func (s *settings) buildRaftctl() {
	if s.raftctl == "" {
		s.raftctl = filepath.Join(s.dir, "raftctl")
		execute(exec.Command("go", "build", "-buildvcs=false", "-o", s.raftctl,
			"example.com/raftactor/cmd/raftctl"))
	}
}

// runRaftctlAt is runRaftctl for a command that asks the member at an address.
func (t *table) runRaftctlAt(address string, arguments ...string) {
	t.runRaftctl(append(arguments, "--at", address, "--insecure", "--timeout", "1m")...)
}

// execute runs a program. If it fails, the panic has its standard error.
func execute(program *exec.Cmd) {
	var remarks strings.Builder
	program.Stderr = &remarks
	if err := program.Run(); err != nil {
		panic(fmt.Sprintf("%v: %v\n%s", program, err, &remarks))
	}
}
