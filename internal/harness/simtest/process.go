package simtest

import (
	"context"
	"net"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	"example.com/raftactor/internal/platform/disk"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/timer"
)

// segmentBytes keeps the stores small. Filling a file of the default size takes most of a test.
const segmentBytes = 256 << 10

// A Process is a program on a host of a [World]. Its fields belong to the test's goroutine.
type Process struct {
	System *actor.ActorSystem
	// Address is HOST:PORT. The process may also listen on other ports of that host.
	Address string
	// Options are for the groups of this process. The test may change them.
	Options raftactor.Options
	// Disk has the directory that Options.Dir names at first.
	Disk *Disk

	world      *World
	host       string
	run        *run
	clockError time.Duration
	isFrozen   atomic.Bool
}

// A run is a process between one start and the next.
type run struct {
	host string
	// killed is closed by Kill, with the lock of the network.
	killed       chan struct{}
	hasLostPower bool
}

// Restart gives the process a new actor system. Close its members first.
func (p *Process) Restart(options ...actor.ConfigOption) {
	if p.run != nil && p.run.hasLostPower {
		if err := p.Disk.cache.Load().Discard(); err != nil {
			p.world.t.Errorf("discarding the unsynced changes of %s: %v", p.host, err)
		}
	}
	n, r := p.world.network, &run{host: p.host, killed: make(chan struct{})}
	p.System, p.run = p.world.newSystem(r, options), r
	disk.Mount(p.Disk.dir, mount{p.Disk, r.killed, p.world.idle})
	edges := persystem.EdgesOf(p.System)
	edges.Listen = func(address string) (net.Listener, error) { return n.listen(r, address) }
	edges.Dial = func(ctx context.Context, address string) (net.Conn, error) {
		return n.dial(ctx, r, address)
	}
	edges.Timer = freezableTimer{timer.NewReal(), &p.isFrozen, p.world}
	edges.Idle = p.world.idle
	edges.SegmentBytes = segmentBytes
	edges.ClockError.Store(int64(p.clockError))
}

// UseDefaultSegments gives the stores that the process opens until its next Restart the size of
// segments that users have. A new segment costs several syncs, which matters on a slow disk.
func (p *Process) UseDefaultSegments() { persystem.EdgesOf(p.System).SegmentBytes = 0 }

// Kill ends the process as kill -9 does, as far as others can see: its connections are closed, and
// it can neither make new ones nor change its store. The test still closes its members.
func (p *Process) Kill() { p.world.network.kill(p.run) }

// LosePower silences and kills the process. After Restart, its store lacks all changes that were
// not synced. It needs [Disk.EnableCache].
func (p *Process) LosePower() {
	p.Silence()
	p.Kill()
	p.run.hasLostPower = true
}

// Silence holds all traffic from and to the process, as if its machine had lost its network.
// Connections stay open, and attempts to connect time out.
func (p *Process) Silence() { p.world.network.block(route{p.host, anyHost}) }

// Cut holds the traffic between the process and each of the others.
func (p *Process) Cut(others ...*Process) {
	for _, other := range others {
		p.world.network.block(route{p.host, other.host})
	}
}

// Freeze is like SIGSTOP, as far as members can tell: the process is silent, and they get the ticks
// of that time at once, after Heal. The other timers of the process keep running.
func (p *Process) Freeze() {
	p.Silence()
	p.isFrozen.Store(true)
}

// Heal ends the silence or the freeze of the process, and all cuts that concern it. The held
// traffic arrives.
func (p *Process) Heal() {
	p.isFrozen.Store(false)
	p.world.network.heal(p.host)
}

// SetLink changes the link of the process, for the traffic that is sent from now on.
func (p *Process) SetLink(l Link) { p.world.network.setLink(p.host, l) }

// SetClockError sets the clock from which members take the time of commands. With a positive error,
// it is ahead. Timeouts and certificates keep the right time.
func (p *Process) SetClockError(e time.Duration) {
	p.clockError = e
	persystem.EdgesOf(p.System).ClockError.Store(int64(e))
}

// Reaches reports whether traffic passes between two processes.
func (p *Process) Reaches(other *Process) bool {
	n := p.world.network
	n.mu.Lock()
	defer n.mu.Unlock()
	return !n.isBlocked(route{p.host, other.host})
}

// A freezableTimer withholds its ticks while its process is frozen. It drops those of skipped time,
// so the members notice nothing of it.
type freezableTimer struct {
	source   timer.Source
	isFrozen *atomic.Bool
	world    *World
}

func (t freezableTimer) Subscribe(interval time.Duration, tick func(int)) *timer.Subscription {
	withheld := 0
	return t.source.Subscribe(interval, func(elapsed int) {
		if gate := t.world.idle; gate != nil {
			t.world.ticks.Add(1)
			gate.Hold()
			elapsed = 1 // in fake time, only Hold makes the source miss ticks
		}
		withheld += elapsed
		if !t.isFrozen.Load() {
			tick(withheld)
			withheld = 0
		}
	})
}
