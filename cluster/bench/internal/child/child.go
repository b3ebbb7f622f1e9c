// Package child starts the running program again, as a further process of a cluster.
package child

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"
)

const variable = "RAFTCLUSTER_CHILD"

// children has all processes that Start has started.
var children struct {
	sync.Mutex
	all       []*Process
	areKilled bool
}

// A Process is a child. It should end when its standard input does, so that it never outlives its
// parent.
type Process struct {
	*os.Process
	Input io.WriteCloser
	// Exited is closed when the process has ended.
	Exited <-chan struct{}
}

// Start starts a child that gets settings from [Settings].
func Start[T any](settings T, output io.Writer) (*Process, error) {
	program, err := os.Executable()
	if err != nil {
		return nil, err
	}
	return StartBuild(program, settings, output)
}

// StartBuild is like [Start], but runs the given build of this program.
func StartBuild[T any](program string, settings T, output io.Writer) (*Process, error) {
	children.Lock()
	defer children.Unlock()
	if children.areKilled {
		return nil, errors.New("starting a child: the program is ending")
	}
	encoded, err := json.Marshal(settings)
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(program)
	cmd.Env = append(os.Environ(), variable+"="+string(encoded))
	cmd.Stdout, cmd.Stderr = output, output
	input, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("starting a child: %w", err)
	}
	exited := make(chan struct{})
	go func() {
		_ = cmd.Wait() // most children are killed
		close(exited)
	}()
	p := &Process{cmd.Process, input, exited}
	children.all = append(children.all, p)
	return p, nil
}

// Settings returns those of [Start], and reports whether this process is a child.
func Settings[T any]() (settings T, isChild bool) {
	err := json.Unmarshal([]byte(os.Getenv(variable)), &settings)
	return settings, err == nil
}

// Kill ends the process as kill -9 does, and waits for that.
func (p *Process) Kill() {
	_ = p.Process.Kill() // it may have ended
	<-p.Exited
}

// killAll kills all children. No further one starts.
func killAll() {
	children.Lock()
	defer children.Unlock()
	children.areKilled = true
	for _, p := range children.all {
		p.Kill()
	}
}
