//go:build unix

package faulttest

import (
	"errors"
	"strings"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/historytest"
	"example.com/raftactor/internal/harness/proctest"
)

// A process is one run of a child.
type process struct {
	*proctest.Process
	t    *testing.T
	name string
	// failure is the reason for which the process has ended by itself. Read it after the end.
	failure string
}

func startProcess(t *testing.T, h *proctest.Host, cfg childConfig, j *journal) *process {
	p, command := &process{t: t, name: h.Name}, proctest.Child(t, cfg)
	command.Stderr = proctest.Lines(func(line string) {
		j.write(p.name, line)
		if reason, ok := strings.CutPrefix(line, failurePrefix); ok {
			p.failure = reason
		}
	})
	h.Start(command)
	p.Process = h.Process
	return p
}

// call is safe for concurrent use. If the process ends, the outcome is unknown.
func (p *process) call(q Request) Reply {
	reply, err := p.Call[Reply]("Serve", q, q.Timeout+2*patience)
	if errors.Is(err, proctest.ErrNoReply) {
		p.t.Errorf("%s ignores the timeout of %+v", p.name, q)
	}
	if err != nil {
		return Reply{Outcome: historytest.Unknown, Error: err.Error()}
	}
	return reply
}

// awaitFailure waits until the process ends by itself, with a reason that contains want.
func (p *process) awaitFailure(want string) {
	select {
	case <-p.Ended():
	case <-time.After(patience):
		p.Kill()
	}
	if !strings.Contains(p.failure, want) {
		p.t.Fatalf("%s: got the failure %q, want %q", p.name, p.failure, want)
	}
}
