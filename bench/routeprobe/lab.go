package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// A lab has the network and the processes of one row.
type lab struct {
	settings
	network *network
	hosts   map[int]*process
	// electionTimeout follows docs/reference/settings.md.
	electionTimeout time.Duration
}

// A process is a host. It ends with its standard input, so also when this program is killed.
type process struct {
	cmd      *exec.Cmd
	requests *json.Encoder
	replies  *json.Decoder
}

func (r row) run(s settings) (figure float64, err error) {
	if s.dir, err = os.MkdirTemp(s.dir, "routeprobe"); err != nil {
		return 0, err
	}
	defer os.RemoveAll(s.dir)
	l := &lab{
		settings: s, hosts: map[int]*process{},
		electionTimeout: max(500*ms, 2*r.shape.roundTripOf(route{1, 3})),
	}
	if l.network, err = newNetwork(r.hosts, r.control, r.shape); err != nil {
		return 0, err
	}
	defer l.network.close()
	for host := 1; host <= r.hosts; host++ {
		p, err := l.start(host)
		if err != nil {
			return 0, err
		}
		defer p.kill()
		l.hosts[host] = p
	}
	if !s.isPlain {
		return r.ours(l)
	}
	if _, err := l.ask(1, request{Op: opListen}); err != nil {
		return 0, err
	}
	return r.plain(l)
}

func (l *lab) start(host int) (*process, error) {
	program, err := os.Executable()
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(cmp.Or(l.other, program), "-host")
	if host == 1 { // it leads, and runs this build
		cmd = exec.Command(program, "-host")
		cmd.Env = append(os.Environ(), "RAFTACTOR_PRIORITY=1")
	}
	cmd.Stderr = os.Stderr
	in, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	p := &process{cmd, json.NewEncoder(in), json.NewDecoder(out)}
	return p, l.network.namespaces[host].do(cmd.Start)
}

func (p *process) kill() {
	_ = p.cmd.Process.Kill() // it may have ended
	_ = p.cmd.Wait()         // reports the kill
}

func (l *lab) ask(host int, q request) (reply, error) {
	replies, err := l.askAll(map[int]request{host: q})
	return replies[host], err
}

// askAll has several hosts work at the same time.
func (l *lab) askAll(requests map[int]request) (map[int]reply, error) {
	for host, q := range requests {
		if err := l.hosts[host].requests.Encode(q); err != nil {
			return nil, fmt.Errorf("host %d: %w", host, err)
		}
	}
	replies := map[int]reply{}
	for host, q := range requests {
		var r reply
		err := l.hosts[host].replies.Decode(&r)
		if r.IsLate {
			err = context.DeadlineExceeded
		} else if r.Error != "" {
			err = errors.New(r.Error)
		}
		if err != nil {
			return nil, fmt.Errorf("host %d: %s: %w", host, q.Op, err)
		}
		replies[host] = r
	}
	return replies, nil
}

// member returns the options of a host's members. Without founders, they join host 1.
func (l *lab) member(host, founders int) member {
	var list []string
	for id := 1; id <= founders; id++ {
		list = append(list, fmt.Sprint(id, "=", addressOf(id)))
	}
	return member{
		Host: host, Founders: strings.Join(list, ","), Dir: filepath.Join(l.dir, fmt.Sprint(host)),
		ElectionTimeout: l.electionTimeout,
	}
}

// found opens groups on the first hosts, and has host 1 lead them.
func (l *lab) found(founders int, open op, groups int) error {
	requests := map[int]request{}
	for host := 1; host <= founders; host++ {
		requests[host] = request{Op: open, Count: groups, Member: l.member(host, founders)}
	}
	if _, err := l.askAll(requests); err != nil {
		return err
	}
	_, err := l.ask(1, request{Op: opLead})
	return err
}

func (l *lab) load(o op, callers, bytes int) request {
	return request{Op: o, Count: callers, Bytes: bytes, WarmUp: l.warmUp, Duration: l.duration}
}
