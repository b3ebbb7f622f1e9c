package simtest

import (
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"syscall"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/platform/persystem"
)

// stamp returns the time of a command.
func stamp(_ *int, c raftactor.WithMeta[string]) (time.Time, error) { return c.Time, nil }

type stamper = raftactor.Value[int, raftactor.WithMeta[string], time.Time]

// openStamper opens a group of one member, which has applied a command.
func openStamper(t *testing.T, p *Process) *stamper {
	t.Helper()
	v, err := raftactor.Open(p.System, "stamper", p.Options, stamp)
	must(t, err)
	t.Cleanup(func() { _ = v.Close(context.Background()) }) // the disk may have failed
	_, err = propose(v, "")
	must(t, err)
	return v
}

func propose(v *stamper, text string) (time.Time, error) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	return v.Propose(ctx, raftactor.WithMeta[string]{Command: text})
}

func TestACommandWaitsForItsDisk(t *testing.T) {
	for syncTime, want := range map[time.Duration]time.Duration{
		0: 0, 300 * time.Millisecond: 300 * time.Millisecond, Forever: time.Second,
	} {
		Run(t, func(t *testing.T, w *World) {
			p := w.Founder()
			v, start := openStamper(t, p), time.Now()
			p.Disk.SetSyncTime(syncTime)
			time.AfterFunc(time.Second, p.Disk.Heal)
			_, err := propose(v, "")
			if took := time.Since(start); err != nil || took != want {
				t.Errorf("syncs of %v: got %v after %v, want %v", syncTime, err, took, want)
			}
		})
	}
}

func TestAFullDiskRefusesCommands(t *testing.T) {
	Run(t, func(t *testing.T, w *World) {
		p := w.Founder()
		v := openStamper(t, p)
		p.Disk.Fill(0)
		var err error
		for range 8 {
			_, err = propose(v, strings.Repeat("x", segmentBytes/2))
		}
		if !errors.Is(err, raft.ErrNoSpace) || v.Err() != nil {
			t.Errorf("got %v and the failure %v, want only ErrNoSpace", err, v.Err())
		}
	})
}

func TestCommandsHaveTheTimeOfAWrongClock(t *testing.T) {
	Run(t, func(t *testing.T, w *World) {
		p := w.Founder()
		v := openStamper(t, p)
		p.SetClockError(time.Hour)
		if got, err := propose(v, ""); err != nil || time.Until(got) != time.Hour {
			t.Errorf("got a time %v ahead and %v, want an hour", time.Until(got), err)
		}
	})
}

func TestAKilledProcessLosesItsPortAndItsDisk(t *testing.T) {
	Run(t, func(t *testing.T, w *World) {
		p, other := w.Founder(), w.Process()
		v := openStamper(t, p)
		c, err := dial(other, p.Address)
		must(t, err)
		defer c.Close()
		start := time.Now()
		p.Kill()
		if _, err := io.ReadAll(c); err != nil || time.Since(start) != latency {
			t.Errorf("got %v after %v, want an end after %v", err, time.Since(start), latency)
		}
		if _, err := dial(other, p.Address); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("dialing: got %v, want a refusal", err)
		}
		if _, err := propose(v, ""); err == nil {
			t.Error("a command was stored")
		}
		_ = v.Close(t.Context())
		p.Restart()
		openStamper(t, p)
	})
}

func TestALinkHasItsDelayAndItsBandwidth(t *testing.T) {
	Run(t, func(t *testing.T, w *World) {
		client, server := w.Process(), w.Process()
		l, err := persystem.EdgesOf(server.System).Listen(server.Address)
		must(t, err)
		defer l.Close()
		accepted := make(chan net.Conn, 1)
		go func() {
			c, _ := l.Accept()
			accepted <- c
		}()
		c, err := dial(client, server.Address)
		must(t, err)
		server.SetLink(Link{Delay: time.Second, BytesPerSecond: packetBytes})
		start := time.Now()
		_, err = c.Write(make([]byte, 10*packetBytes))
		must(t, errors.Join(err, c.Close()))
		got, err := io.ReadAll(<-accepted)
		took, want := time.Since(start), 11*time.Second+latency
		if len(got) != 10*packetBytes || took != want {
			t.Errorf("got %d bytes and %v after %v, want %v", len(got), err, took, want)
		}
	})
}
