package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// processes are the members that the example may start. The first three are the founders.
type processes struct {
	dir       string
	addresses []string
	started   []*exec.Cmd
}

// newProcesses finds addresses below the ports that the system gives to connections.
func newProcesses(count int) (p *processes, err error) {
	p = &processes{}
	for port := 31_400 + rand.N(1_000); len(p.addresses) < count; port++ {
		l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port))
		if err == nil && l.Close() == nil {
			p.addresses = append(p.addresses, l.Addr().String())
		} else if port >= 32_700 {
			return nil, fmt.Errorf("finding a free port: %w", err)
		}
	}
	p.dir, err = os.MkdirTemp("", "raftcluster")
	return p, err
}

func (p *processes) founders() string {
	return fmt.Sprintf("1=%s,2=%s,3=%s", p.addresses[0], p.addresses[1], p.addresses[2])
}

// start starts this program again, as further members. They end with ctx, and also if this process
// is killed, because that closes their input.
func (p *processes) start(ctx context.Context, count int) error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	for range count {
		k := len(p.started)
		group := []string{"RAFTACTOR_FOUNDERS=" + p.founders(), fmt.Sprint("RAFTACTOR_ID=", k+1)}
		if k >= 3 {
			group = []string{
				"RAFTACTOR_JOIN=" + strings.Join(p.addresses[:3], ","),
				"RAFTACTOR_ADDRESS=" + p.addresses[k],
			}
		}
		cmd := exec.CommandContext(ctx, program)
		cmd.Env = append(os.Environ(), memberVariable+"=true", "RAFTACTOR_INSECURE=true",
			"RAFTACTOR_DIR="+filepath.Join(p.dir, fmt.Sprint(k)))
		cmd.Env = append(cmd.Env, group...)
		cmd.Stdout, cmd.Stderr = os.Stderr, os.Stderr
		if _, err := cmd.StdinPipe(); err != nil {
			return err
		}
		if err := cmd.Start(); err != nil {
			return fmt.Errorf("starting process %d: %w", k+1, err)
		}
		p.started = append(p.started, cmd)
	}
	return nil
}

func (p *processes) kill(k int) {
	_ = p.started[k].Process.Kill() // it may have ended
	_ = p.started[k].Wait()
}

// remove kills all processes, and deletes their data.
func (p *processes) remove() {
	for k := range p.started {
		p.kill(k)
	}
	_ = os.RemoveAll(p.dir) // the example is about to end
}
