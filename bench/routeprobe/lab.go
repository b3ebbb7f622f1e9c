package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"example.com/raftactor/bench/internal/network"
	"example.com/raftactor/bench/internal/subprocess"
)

// A lab has the network and the processes of one row.
type lab struct {
	settings
	hosts map[int]*subprocess.Pipe
	bulk  bulkTimer
	// electionTimeout follows docs/reference/settings.md.
	electionTimeout time.Duration
}

// A bulkTimer finds the time at which host 1 has begun to send much.
type bulkTimer struct {
	mu sync.Mutex
	// Host 1 has sent sentBytes up to start. They stop at bulkBytes. Guarded by mu.
	sentBytes int
	start     time.Time
}

// bulkBytes is more than the handshakes and the requests before a transfer have.
const bulkBytes = 128 << 10

func (b *bulkTimer) observe(r network.Route, bytes int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if r.From == 1 && b.sentBytes < bulkBytes {
		b.sentBytes, b.start = b.sentBytes+bytes, time.Now()
	}
}

func (b *bulkTimer) elapsed() time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	return time.Since(b.start)
}

func (r row) run(s settings) (figure float64, err error) {
	if s.dir, err = os.MkdirTemp(s.dir, "routeprobe"); err != nil {
		return 0, err
	}
	defer os.RemoveAll(s.dir)
	l := &lab{
		settings: s, hosts: map[int]*subprocess.Pipe{},
		electionTimeout: max(500*ms, 2*r.shape.RoundTripOf(network.Route{From: 1, To: 3})),
	}
	defer l.killHosts()
	stop, err := network.StartHosts(network.Hosts{
		Count: r.hosts, Control: r.control, Shape: r.shape, Start: l.start, Observe: l.bulk.observe,
	})
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, stop()) }()
	if !s.isPlain {
		return r.ours(l)
	}
	if _, err := l.ask(1, request{Op: opListen}); err != nil {
		return 0, err
	}
	return r.plain(l)
}

func (l *lab) start(host int) error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	cmd := exec.Command(cmp.Or(l.other, program), "-host")
	if host == 1 { // it leads, and runs this build
		cmd = exec.Command(program, "-host")
		cmd.Env = append(os.Environ(), "RAFTACTOR_PRIORITY=1")
	}
	p, err := subprocess.StartCommand(cmd, os.Stderr)
	if err == nil {
		l.hosts[host] = p
	}
	return err
}

func (l *lab) killHosts() {
	for _, p := range l.hosts {
		p.Kill()
		_ = p.Close() // reports the kill
	}
}

func (l *lab) ask(host int, q request) (r reply, err error) {
	err = l.hosts[host].Ask(context.Background(), q, &r)
	if r.IsLate {
		err = context.DeadlineExceeded
	} else if r.Error != "" {
		err = errors.New(r.Error)
	}
	if err != nil {
		return r, fmt.Errorf("host %d: %s: %w", host, q.Op, err)
	}
	return r, nil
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
	err := inParallel(founders, func(k int) error {
		_, err := l.ask(k+1, request{Op: open, Count: groups, Member: l.member(k+1, founders)})
		return err
	})
	if err != nil {
		return err
	}
	_, err = l.ask(1, request{Op: opLead})
	return err
}

func (l *lab) load(o op, callers, bytes int) request {
	return request{Op: o, Count: callers, Bytes: bytes, WarmUp: l.warmUp, Duration: l.duration}
}
