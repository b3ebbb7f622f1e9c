package main

import (
	"errors"
	"os"

	"example.com/raftactor/bench/internal/subprocess"
)

// A process is this program, started again to run members.
type process struct {
	pipe *subprocess.Pipe
	// ended is closed when the witness has all observations.
	ended chan struct{}
}

func startProcess(s memberSettings, w *witness) (*process, error) {
	pipe, err := subprocess.Start(memberRole, os.Stderr)
	if err != nil {
		return nil, err
	}
	if err := pipe.Send(s); err != nil {
		return nil, errors.Join(err, pipe.Close())
	}
	p := &process{pipe, make(chan struct{})}
	go func() {
		defer close(p.ended)
		for o := (observation{}); pipe.Receive(&o) == nil; {
			w.record(o)
		}
	}()
	return p, nil
}

// stop ends the process gracefully.
func (p *process) stop() error {
	p.pipe.EndInput()
	<-p.ended
	return p.pipe.Close()
}

// kill ends the process at once, unless it has stopped.
func (p *process) kill() {
	p.pipe.Kill()
	_ = p.stop() // reports the signal, or the earlier stop
}
