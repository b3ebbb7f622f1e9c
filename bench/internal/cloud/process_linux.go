package cloud

import (
	"fmt"
	"os/exec"
)

// A process is a child of the supervisor.
type process struct {
	cmd   *exec.Cmd
	ended chan struct{}
	err   error // valid once ended is closed
}

// startProcess starts a command. Its errors begin with the name.
func startProcess(name string, cmd *exec.Cmd) (*process, error) {
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("starting %s: %w", name, err)
	}
	p := &process{cmd: cmd, ended: make(chan struct{})}
	go func() {
		defer close(p.ended)
		if err := cmd.Wait(); err != nil {
			p.err = fmt.Errorf("%s has ended: %w", name, err)
		}
	}()
	return p, nil
}

func (p *process) kill() { _ = p.cmd.Process.Kill() } // it may have ended
