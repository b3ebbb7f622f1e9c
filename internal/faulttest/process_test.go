//go:build unix

package faulttest

import (
	"bufio"
	"encoding/json"
	"errors"
	"net/rpc"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"
)

// A process is one run of a child.
type process struct {
	t       *testing.T
	name    string
	command *exec.Cmd
	client  *rpc.Client
	// ended is closed when the process has ended. Then failure has its own reason, if any.
	ended   chan struct{}
	failure string
}

func startProcess(t *testing.T, name string, cfg childConfig, j *journal) *process {
	encoded, encodeErr := json.Marshal(cfg)
	binary, binaryErr := os.Executable()
	command := exec.Command(binary)
	command.Env = append(os.Environ(), childVariable+"="+string(encoded), "GORACE=halt_on_error=1")
	// If the test is killed, the system ends a paused process only in a group of its own.
	command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	in, inErr := command.StdinPipe()
	out, outErr := command.StdoutPipe()
	log, logErr := command.StderrPipe()
	must(t, errors.Join(encodeErr, binaryErr, inErr, outErr, logErr))
	must(t, command.Start())
	p := &process{
		t: t, name: name, command: command, client: rpc.NewClient(pipes{out, in}),
		ended: make(chan struct{}),
	}
	go func() {
		defer close(p.ended)
		for lines := bufio.NewScanner(log); lines.Scan(); {
			j.write(name, lines.Text())
			if reason, ok := strings.CutPrefix(lines.Text(), failurePrefix); ok {
				p.failure = reason
			}
		}
		if err := command.Wait(); command.ProcessState.ExitCode() > 1 {
			t.Errorf("%s has crashed: %v", name, err)
		}
	}()
	return p
}

// call is safe for concurrent use. If the process ends, the outcome is unknown.
func (p *process) call(q Request) Reply {
	var reply Reply
	select {
	case call := <-p.client.Go("child.Serve", q, &reply, nil).Done:
		if call.Error != nil {
			return Reply{Outcome: unknown, Error: call.Error.Error()}
		}
		return reply
	case <-time.After(q.Timeout + 2*patience):
		p.t.Errorf("%s ignores the timeout of %+v", p.name, q)
		return Reply{Outcome: unknown, Error: "no reply"}
	}
}

// signal has no effect on a process that has ended.
func (p *process) signal(s syscall.Signal) { _ = p.command.Process.Signal(s) }

func (p *process) kill() {
	p.signal(syscall.SIGKILL)
	<-p.ended
}

func (p *process) hasEnded() bool {
	select {
	case <-p.ended:
		return true
	default:
		return false
	}
}

// awaitFailure waits until the process ends by itself, with a reason that contains want.
func (p *process) awaitFailure(want string) {
	select {
	case <-p.ended:
	case <-time.After(patience):
		p.kill()
	}
	if !strings.Contains(p.failure, want) {
		p.t.Fatalf("%s: got the failure %q, want %q", p.name, p.failure, want)
	}
}
