package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/bench/internal/network"
)

func addressOf(host int) string { return network.IPOf(host) + ":7001" }

// A member has the options of a host's members.
type member struct {
	Host            int
	Founders, Dir   string
	ElectionTimeout time.Duration
}

func (m member) options() raftactor.Options {
	o, _ := raftactor.OptionsFromEnv()
	o.Dir, o.Insecure, o.Logger = m.Dir, true, hclog.New(&hclog.LoggerOptions{Level: hclog.Warn})
	o.Limits = raft.Limits{ElectionTimeout: m.ElectionTimeout, RetainEntries: -1}
	if m.Founders == "" {
		o.Address, o.Join = addressOf(m.Host), addressOf(1)
	} else {
		o.ID, o.Founders = uint64(m.Host), m.Founders
	}
	return o
}

func newSystem() *actor.ActorSystem {
	return actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
		return slog.New(slog.DiscardHandler)
	}))
}

type text = raftactor.Value[string, int, int]

// resize is the apply function of a text.
func resize(s *string, bytes int) (int, error) {
	*s = strings.Repeat("x", bytes)
	return bytes, nil
}

// A host has the members and the clients of a process. They are never closed.
type host struct {
	members []*raftactor.Member
	// texts has a member, or clients.
	texts    []*text
	restored atomic.Int64
}

func (h *host) open(m member, groups int) error {
	system, o := newSystem(), m.options()
	h.members = make([]*raftactor.Member, groups)
	return inParallel(groups, func(g int) (err error) {
		h.members[g], err = raftactor.OpenMachine(system, fmt.Sprint("g", g), o,
			func() raft.Machine { return &machine{restored: &h.restored} })
		return err
	})
}

func (h *host) openText(m member) error {
	v, err := raftactor.Open(newSystem(), "text", m.options(), resize)
	h.texts = []*text{v}
	return err
}

func (h *host) lead(ctx context.Context) error {
	if h.texts != nil {
		return repeat(ctx, func() error { return h.texts[0].TransferLeadership(ctx, 1) })
	}
	return inParallel(len(h.members), func(g int) error {
		return repeat(ctx, func() error { return h.members[g].TransferLeadership(ctx, 1) })
	})
}

func repeat(ctx context.Context, attempt func() error) error {
	for ; ; time.Sleep(5 * ms) {
		if err := attempt(); err == nil || ctx.Err() != nil {
			return err
		}
	}
}

// snapshot gives each group a snapshot of a size.
func (h *host) snapshot(ctx context.Context, bytes int) error {
	return inParallel(len(h.members), func(g int) error {
		command := binary.LittleEndian.AppendUint64(nil, uint64(bytes))
		if _, err := h.members[g].Client().Propose(ctx, command); err != nil {
			return err
		}
		return h.members[g].Snapshot(ctx)
	})
}

// join returns when all groups have restored their snapshots.
func (h *host) join(ctx context.Context, m member, groups int) error {
	if err := h.open(m, groups); err != nil {
		return err
	}
	return repeat(ctx, func() error {
		if got := h.restored.Load(); got < int64(groups) {
			return fmt.Errorf("%d of %d snapshots have arrived", got, groups)
		}
		return nil
	})
}

// propose floods the first group. The second group is its neighbor.
func (h *host) propose(ctx context.Context, q request) (reply, error) {
	var committed counter
	for range q.Count {
		go func() {
			for command := make([]byte, q.Bytes); ctx.Err() == nil; time.Sleep(ms) {
				if _, err := h.members[0].Client().Propose(ctx, command); err == nil {
					committed.Add(int64(q.Bytes))
				}
			}
		}()
	}
	return observe(ctx, q, &committed, func() error {
		_, err := h.members[1].Client().Propose(ctx, []byte("x"))
		return err
	})
}

// connect starts clients, each with its own connections, and gives the text its size.
func (h *host) connect(ctx context.Context, clients, bytes int) error {
	h.texts = make([]*text, clients)
	o := raftactor.Options{Insecure: true, Logger: hclog.NewNullLogger()}
	return inParallel(clients, func(k int) (err error) {
		h.texts[k], err = raftactor.Connect(newSystem(), "text", addressOf(1), o, resize)
		if err != nil {
			return err
		}
		_, err = h.texts[k].Propose(ctx, bytes)
		return err
	})
}

func (h *host) read(ctx context.Context, bytes int) error {
	return inParallel(len(h.texts), func(k int) error {
		var got int
		err := h.texts[k].Read(ctx, func(s *string) { got = len(*s) })
		if err == nil && got != bytes {
			return fmt.Errorf("read %d bytes, want %d", got, bytes)
		}
		return err
	})
}

// A machine ignores its commands, except that one of 8 bytes sets the size of its snapshots.
type machine struct {
	snapshotBytes int64
	restored      *atomic.Int64
}

func (m *machine) Apply(c raft.Command) ([]byte, error) {
	if len(c.Data) == 8 {
		m.snapshotBytes = int64(binary.LittleEndian.Uint64(c.Data))
	}
	return nil, nil
}

func (m *machine) Query([]byte) ([]byte, error)       { return nil, nil }
func (m *machine) Snapshot() (raft.View, error)       { return new(*m), nil }
func (m *machine) WriteTo(w io.Writer) (int64, error) { return writeZeros(w, m.snapshotBytes) }
func (m *machine) Release()                           {}

func (m *machine) Restore(r io.Reader) (err error) {
	m.snapshotBytes, err = io.Copy(io.Discard, r)
	if err == nil && m.snapshotBytes > 0 {
		m.restored.Add(1)
	}
	return err
}
