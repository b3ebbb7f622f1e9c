package subprocess

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"
	"time"
)

// roleVariable is the environment variable that names the role of a started process.
const roleVariable = "RAFTACTOR_BENCH_ROLE"

// OwnRole returns the role in which Start has started this process, or "".
func OwnRole() string { return os.Getenv(roleVariable) }

// killTime is how long a process may take to end when it was asked to.
const killTime = 10 * time.Second

// A Pipe is the way to a process that was started.
type Pipe struct {
	cmd *exec.Cmd
	in  io.WriteCloser
	out *json.Decoder
}

// Start runs this program again, in a role. Standard error goes to log. If that is no file,
// Close waits for all processes that have inherited it, too.
func Start(what string, log io.Writer) (*Pipe, error) {
	own, err := os.Executable()
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(own)
	cmd.Env = append(os.Environ(), roleVariable+"="+what)
	p, err := StartCommand(cmd, log)
	if err != nil {
		return nil, fmt.Errorf("starting a process for a %s: %w", what, err)
	}
	return p, nil
}

// StartCommand is like Start, for any program that ends with its standard input.
func StartCommand(cmd *exec.Cmd, log io.Writer) (_ *Pipe, err error) {
	p := &Pipe{cmd: cmd}
	p.cmd.Stderr = log
	p.cmd.WaitDelay = killTime
	if p.in, err = p.cmd.StdinPipe(); err != nil {
		return nil, err
	}
	out, err := p.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	p.out = json.NewDecoder(bufio.NewReader(out))
	if err := p.cmd.Start(); err != nil {
		return nil, err
	}
	return p, nil
}

// Send writes a request to the process.
func (p *Pipe) Send(request any) error { return json.NewEncoder(p.in).Encode(request) }

// Receive waits for the next value that the process writes.
func (p *Pipe) Receive(reply any) error { return p.out.Decode(reply) }

// Ask sends a request and waits for its answer. When the context is done the
// process is killed.
func (p *Pipe) Ask(ctx context.Context, request, reply any) error {
	kill := context.AfterFunc(ctx, p.Kill)
	defer kill()
	err := p.Send(request)
	if err == nil {
		err = p.Receive(reply)
	}
	if err != nil {
		return errors.Join(ctx.Err(), fmt.Errorf("the process has ended: %w", err))
	}
	return nil
}

// Kill ends the process at once.
func (p *Pipe) Kill() { _ = p.cmd.Process.Kill() } // an error says that it has ended

// EndInput asks the process to end. Unlike Close, it lets Receive read the remaining output.
func (p *Pipe) EndInput() { _ = p.in.Close() } // Close reports a process that has ended before

// Close has the process end, and reports whether it failed.
func (p *Pipe) Close() error {
	p.EndInput()
	late := time.AfterFunc(killTime, p.Kill)
	defer late.Stop()
	return p.cmd.Wait()
}

// A Tail keeps the end of its input.
type Tail struct {
	mu   sync.Mutex
	kept []byte // guarded by mu
}

const tailBytesMax = 16 << 10

// Write implements io.Writer.
func (t *Tail) Write(b []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.kept = append(t.kept, b...)
	if excess := len(t.kept) - tailBytesMax; excess > 0 {
		t.kept = append(t.kept[:0], t.kept[excess:]...)
	}
	return len(b), nil
}

// String returns the kept bytes.
func (t *Tail) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return string(t.kept)
}

// Serve answers the requests on standard input with handle, until it ends or
// handle fails. What libraries write to standard output goes to standard error.
func Serve[Q, A any](handle func(context.Context, Q) (A, error)) error {
	out := json.NewEncoder(os.Stdout)
	os.Stdout = os.Stderr
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	requests := make(chan Q)
	go func() {
		defer cancel()
		in := json.NewDecoder(bufio.NewReader(os.Stdin))
		for {
			var q Q
			if in.Decode(&q) != nil {
				return
			}
			select {
			case requests <- q:
			case <-ctx.Done():
				return
			}
		}
	}()
	for {
		select {
		case <-ctx.Done():
			return nil
		case q := <-requests:
			a, err := handle(ctx, q)
			if err != nil {
				return err
			}
			if err := out.Encode(a); err != nil {
				return err
			}
		}
	}
}
