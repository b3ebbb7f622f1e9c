package main

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
)

// A process is this program, started again to run members.
type process struct {
	cmd   *exec.Cmd
	input io.Closer
	// ended is closed when the witness has all observations.
	ended chan struct{}
}

func startProcess(s memberSettings, w *witness) (*process, error) {
	program, err := os.Executable()
	if err != nil {
		return nil, err
	}
	settings, err := json.Marshal(s)
	if err != nil {
		return nil, err
	}
	p := &process{cmd: exec.Command(program), ended: make(chan struct{})}
	p.cmd.Env = append(os.Environ(), settingsVariable+"="+string(settings))
	p.cmd.Stderr = os.Stderr
	if p.input, err = p.cmd.StdinPipe(); err != nil {
		return nil, err
	}
	output, err := p.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := p.cmd.Start(); err != nil {
		return nil, fmt.Errorf("starting process %d: %w", s.ID, err)
	}
	go func() {
		defer close(p.ended)
		var o observation
		for lines := json.NewDecoder(output); lines.Decode(&o) == nil; {
			w.record(o)
		}
	}()
	return p, nil
}

// stop ends the process gracefully.
func (p *process) stop() error {
	_ = p.input.Close() // Wait reports a process that has ended before
	<-p.ended
	return p.cmd.Wait()
}

// kill ends the process at once, unless it has stopped.
func (p *process) kill() {
	if p.cmd.Process.Kill() == nil {
		_ = p.stop() // reports the signal
	}
}
