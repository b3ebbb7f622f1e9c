//go:build unix

package proctest

import (
	"io"
	"net/rpc"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"
)

// shownBytes limits the log of each process that a failed test shows.
const shownBytes = 6000

// A Process is one run of a command. It is safe for concurrent use. Signals have no effect on a
// process that has ended.
type Process struct {
	PID   int
	Input io.WriteCloser
	// Output is the standard output, unless the command has set Stdout.
	Output io.Reader
	// Log is the standard error, unless the command has set Stderr.
	Log Log

	t       T
	name    string
	client  func() *rpc.Client
	process *os.Process
	ended   chan struct{}
}

// Start starts a command, and kills it at the end of the test. The test fails if the process ends
// with a code above 1, as a Go program does after a panic or a data race. A test that has failed
// shows the end of the log.
func Start(t T, name string, cmd *exec.Cmd) *Process {
	t.Helper()
	must := func(err error) {
		if err != nil {
			t.Fatalf("starting %s: %v", name, err)
		}
	}
	input, err := cmd.StdinPipe()
	must(err)
	p := &Process{Input: input, t: t, name: name, ended: make(chan struct{})}
	p.client = sync.OnceValue(func() *rpc.Client { return rpc.NewClient(pipes{p.Output, input}) })
	if cmd.Stdout == nil {
		output, childsEnd, err := os.Pipe() // StdoutPipe would lose unread output at the exit
		must(err)
		defer childsEnd.Close()
		t.Cleanup(func() { output.Close() })
		p.Output, cmd.Stdout = output, childsEnd
	}
	if cmd.Stderr == nil {
		cmd.Stderr = &p.Log
	}
	must(cmd.Start())
	p.PID, p.process = cmd.Process.Pid, cmd.Process
	go func() {
		defer close(p.ended)
		if err := cmd.Wait(); cmd.ProcessState.ExitCode() > 1 {
			t.Errorf("%s has crashed: %v", name, err)
		}
	}()
	t.Cleanup(func() {
		p.Kill()
		if log := p.Log.String(); t.Failed() && log != "" {
			t.Logf("the log of %s ends with:\n%s", name, log[max(0, len(log)-shownBytes):])
		}
	})
	return p
}

// Pause suspends the process. Its connections stay open.
func (p *Process) Pause() { _ = p.process.Signal(syscall.SIGSTOP) }

// Resume ends a pause.
func (p *Process) Resume() { _ = p.process.Signal(syscall.SIGCONT) }

// Terminate asks the process to end, as a service manager does. It does not wait.
func (p *Process) Terminate() { _ = p.process.Signal(syscall.SIGTERM) }

// Shutdown is Terminate, and waits for the end. The test fails if that takes longer than timeout.
func (p *Process) Shutdown(timeout time.Duration) {
	p.t.Helper()
	p.Terminate()
	select {
	case <-p.ended:
	case <-time.After(timeout):
		p.t.Fatalf("%s still runs %v after SIGTERM", p.name, timeout)
	}
}

// Kill ends the process as kill -9 does, and waits for that.
func (p *Process) Kill() {
	_ = p.process.Kill()
	<-p.ended
}

// Stop closes the standard input, and waits until the process has ended by itself.
func (p *Process) Stop() {
	_ = p.Input.Close() // it may be closed
	<-p.ended
}

// Ended is closed when the process has ended, and the writers of its command have all its output.
func (p *Process) Ended() <-chan struct{} { return p.ended }

// HasEnded reports whether Ended is closed.
func (p *Process) HasEnded() bool {
	select {
	case <-p.ended:
		return true
	default:
		return false
	}
}
