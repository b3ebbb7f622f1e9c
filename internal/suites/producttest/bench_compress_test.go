//go:build unix

package producttest

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"runtime"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/proxytest"
)

const (
	largeStateBytes = 200_000_000
	// shipmentBytes is the size of a shipment in JSON, with its key.
	shipmentBytes = 170
	// routeBytesPerSecond is 100 Mbit/s.
	routeBytesPerSecond = 100_000_000 / 8
)

type shipment struct {
	Customer, City, Status string
	Article, Count, Cents  int
	Created                time.Time
}

type shipments struct {
	ByID raftactor.Map[string, shipment]
}

// add adds shipments with random fields, in the order of their times.
func (s *shipments) add(count int) (int, error) {
	cities := []string{"Amsterdam", "Berlin", "Lisbon", "Madrid", "Oslo", "Paris", "Rome", "Vienna"}
	statuses := []string{"ordered", "packed", "shipped", "delivered"}
	random := rand.New(rand.NewPCG(uint64(s.ByID.Len()), 0))
	for range count {
		n := s.ByID.Len()
		s.ByID.Set(fmt.Sprintf("shipment-%08d", n), shipment{
			Customer: fmt.Sprintf("customer-%d@example.com", random.IntN(1_000_000)),
			City:     cities[random.IntN(len(cities))], Status: statuses[random.IntN(len(statuses))],
			Article: random.IntN(10_000), Count: 1 + random.IntN(5), Cents: random.IntN(100_000),
			Created: time.Unix(int64(1_700_000_000+30*n+random.IntN(30)), 0).UTC(),
		})
	}
	return s.ByID.Len(), nil
}

// A noiseMachine has random bytes from its first command on.
type noiseMachine struct{ data []byte }

func (m *noiseMachine) Apply(raft.Command) ([]byte, error) {
	if m.data == nil {
		m.data = make([]byte, largeStateBytes)
		_, _ = rand.NewChaCha8([32]byte{}).Read(m.data)
	}
	return nil, nil
}

func (m *noiseMachine) Query([]byte) ([]byte, error) { return nil, nil }

func (m *noiseMachine) Snapshot() (raft.View, error) { return raft.BytesView(m.data), nil }

func (m *noiseMachine) Restore(r io.Reader) (err error) {
	m.data = make([]byte, largeStateBytes)
	_, err = io.ReadFull(r, m.data)
	return err
}

// A largeMember is a Value or a Member.
type largeMember struct {
	handle interface {
		Snapshot(context.Context) error
		Status(context.Context) (*raft.Status, error)
		Close(context.Context) error
	}
	// fill makes the state large, and touch adds a command that changes nothing.
	fill, touch func(context.Context) error
	options     raftactor.Options
}

func openShipments(b *testing.B, o raftactor.Options) largeMember {
	v, err := raftactor.Open(newSystem(b), "large", o, (*shipments).add)
	mustWork(b, err)
	add := func(ctx context.Context, commands, count int) (err error) {
		for k := 0; k < commands && err == nil; k++ {
			_, err = v.Propose(ctx, count)
		}
		return err
	}
	const commands, count = 100, largeStateBytes / shipmentBytes / 100
	fill := func(ctx context.Context) error { return add(ctx, commands, count) }
	touch := func(ctx context.Context) error { return add(ctx, 1, 0) }
	return largeMember{v, fill, touch, o}
}

func openNoise(b *testing.B, o raftactor.Options) largeMember {
	m, err := raftactor.OpenMachine(newSystem(b), "large", o,
		func() raft.Machine { return new(noiseMachine) })
	mustWork(b, err)
	propose := func(ctx context.Context) error {
		_, err := m.Client().Propose(ctx, []byte("fill"))
		return err
	}
	return largeMember{m, propose, propose, o}
}

// BenchmarkCompression compares a member with Options.Compress to one without it. The two take
// turns, so that a busy machine affects both. It takes some minutes:
//
//	go test ./internal/suites/producttest -run none -bench Compression -benchtime 2x
func BenchmarkCompression(b *testing.B) {
	b.Run("json", func(b *testing.B) { benchmarkCompression(b, openShipments) })
	b.Run("random", func(b *testing.B) { benchmarkCompression(b, openNoise) })
}

type openLarge func(*testing.B, raftactor.Options) largeMember

func benchmarkCompression(b *testing.B, open openLarge) {
	ctx, cancel := context.WithTimeout(b.Context(), time.Hour)
	defer cancel()
	var members [2]largeMember
	for k := range members {
		o := largeOptions(b, k == 1)
		o.Founders = "1=" + o.Address
		members[k] = open(b, o)
		defer members[k].handle.Close(ctx)
		mustWork(b, members[k].fill(ctx))
	}
	var wall, cpu, size, transfer [2]float64
	for b.Loop() {
		for k, m := range members {
			mustWork(b, m.touch(ctx))
			runtime.GC()
			start, cpuBefore := time.Now(), cpuSeconds(b)
			mustWork(b, m.handle.Snapshot(ctx))
			wall[k], cpu[k] = wall[k]+time.Since(start).Seconds(), cpu[k]+cpuSeconds(b)-cpuBefore
		}
	}
	for k, m := range members {
		wall[k], cpu[k] = wall[k]/float64(b.N), cpu[k]/float64(b.N)
		size[k], transfer[k] = measureTransfer(ctx, b, open, m.options)
	}
	b.ReportMetric(0, "ns/op")
	for unit, pair := range map[string][2]float64{
		"MB": size, "snapshot-s": wall, "snapshot-cpu-s": cpu, "transfer-s": transfer,
	} {
		b.ReportMetric(pair[0], "plain-"+unit)
		b.ReportMetric(pair[1], "compressed-"+unit)
		b.ReportMetric(100*pair[1]/pair[0], unit+"-%")
	}
}

func largeOptions(b *testing.B, compress bool) raftactor.Options {
	return raftactor.Options{
		Dir: b.TempDir(), Address: freeAddress(b), Insecure: true, Compress: compress,
		Limits: raft.Limits{RetainEntries: -1}, Logger: hclog.NewNullLogger(),
	}
}

// measureTransfer has a learner join over a slow route. The transfer lasts from the first status
// that shows it until the learner has the snapshot durably, and has read it back.
func measureTransfer(
	ctx context.Context, b *testing.B, open openLarge, leader raftactor.Options,
) (megabytes, seconds float64) {
	o := largeOptions(b, leader.Compress)
	route, err := proxytest.New(o.Address)
	mustWork(b, err)
	defer route.Close()
	const queue = 200 * time.Millisecond // so that the route stays busy while the machine is
	route.Share(proxytest.ToServer, proxytest.NewBandwidth(routeBytesPerSecond, queue))
	o.Listen, o.Address, o.Join, o.Learner = o.Address, route.Addr(), leader.Address, true
	learner := open(b, o).handle
	defer learner.Close(ctx)
	for start := time.Now(); ; time.Sleep(5 * time.Millisecond) {
		status, err := learner.Status(ctx)
		mustWork(b, err)
		switch {
		case status.SnapshotIndex > 0:
			return megabytes, time.Since(start).Seconds()
		case len(status.Transfers) > 0:
			megabytes = float64(status.Transfers[0].TotalBytes) / 1e6
		case megabytes == 0:
			start = time.Now()
		}
	}
}

// cpuSeconds returns the CPU time that the process has used.
func cpuSeconds(b *testing.B) float64 {
	var usage syscall.Rusage
	mustWork(b, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano()).Seconds()
}

func mustWork(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}
