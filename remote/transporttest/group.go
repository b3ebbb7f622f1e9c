package transporttest

import (
	"bytes"
	"context"
	"fmt"
	"hash/crc32"
	"io"
	"log/slog"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
)

// A tape is a state machine that appends each command to its state, and returns it as the result.
type tape struct{ data bytes.Buffer }

func (m *tape) Apply(c raft.Command) ([]byte, error) {
	m.data.Write(c.Data)
	return bytes.Clone(c.Data), nil
}

func (m *tape) Query([]byte) ([]byte, error) { return digestOf(m.data.Bytes()), nil }
func (m *tape) Snapshot() (raft.View, error) { return raft.BytesView(m.data.Bytes()), nil }

func (m *tape) Restore(snapshot io.Reader) error {
	m.data = bytes.Buffer{} // a view may still read the old one
	_, err := m.data.ReadFrom(snapshot)
	return err
}

func digestOf(data []byte) []byte {
	return fmt.Appendf(nil, "%d bytes with the checksum %08x", len(data), crc32.ChecksumIEEE(data))
}

func randomBytes(size int) []byte {
	data := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{byte(size)}).Read(data) // it never fails
	return data
}

// A member is a raft actor, and a client in its system.
type member struct {
	system *actor.ActorSystem
	pid    *actor.PID
	client *raft.Client
}

// spawn starts a member at s.Endpoints[id-1]. The first founders endpoints hold the group's
// founders.
func spawn(t *testing.T, s Subject, id raft.ID, founders int) member {
	t.Helper()
	at := s.Endpoints[id-1]
	if at.System == nil {
		quiet := func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) }
		at.System = actor.NewActorSystem(actor.WithLoggerFactory(quiet))
		t.Cleanup(at.System.Shutdown)
	}
	cfg := raft.Config{
		Group: "g", ID: id, Store: raft.NewMemoryStore(), Transport: at.Transport,
		// The timeouts are long, so that a busy host causes no election, which would fail the requests in
		// flight.
		RetainEntries: -1, RequestTimeout: patience, ElectionTimeout: 2 * time.Second,
	}
	for k, founder := range s.Endpoints[:founders] {
		cfg.Members = append(cfg.Members, raft.Member{ID: raft.ID(k + 1), Address: founder.Address})
	}
	pid, err := raft.Spawn(at.System.Root, cfg, func() raft.Machine { return new(tape) })
	must(t, "Spawn", err)
	m := member{at.System, pid, raft.NewClient(at.System, pid)}
	t.Cleanup(func() {
		m.client.Close()
		must(t, "stopping a member", m.system.Root.StopFuture(pid).Wait())
	})
	return m
}

// ask sends a request directly, without a raft.Client, whose retries would hide a lost message.
func ask[Reply, Request any](t *testing.T, m member, request *Request) *Reply {
	t.Helper()
	message, err := m.system.Root.RequestFuture(m.pid, request, 2*patience).Result()
	reply, ok := message.(*Reply)
	if !ok {
		t.Fatalf("%T to %s: got %v, %v, want %T", request, m.pid.Id, message, err, reply)
	}
	return reply
}

func (m member) propose(t *testing.T, command []byte) {
	t.Helper()
	got := ask[raft.Proposed](t, m, &raft.Propose{Command: command}).Result
	if !bytes.Equal(got, command) {
		t.Fatalf("result at %s: got %s, want %s", m.pid.Id, digestOf(got), digestOf(command))
	}
}

func (m member) expectState(t *testing.T, want []byte) {
	t.Helper()
	if got := ask[raft.Answer](t, m, &raft.Query{}).Result; !bytes.Equal(got, digestOf(want)) {
		t.Fatalf("state of %s: got %s, want %s", m.pid.Id, got, digestOf(want))
	}
}

func (m member) awaitReady(t *testing.T) {
	t.Helper()
	_, err := m.client.Ready(patient(t), m.pid)
	must(t, "waiting for "+m.pid.Id, err)
}

func patient(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	t.Cleanup(cancel)
	return ctx
}

func checkForwarding(t *testing.T, s Subject) {
	members := []member{spawn(t, s, 1, 3), spawn(t, s, 2, 3), spawn(t, s, 3, 3)}
	for _, m := range members {
		m.awaitReady(t)
	}
	var state []byte
	for _, size := range []int{0, 100, 1 << 20} {
		for k, m := range members {
			command := randomBytes(size)
			m.propose(t, command)
			state = append(state, command...)
			members[(k+1)%len(members)].expectState(t, state)
		}
	}
}

func checkMembership(t *testing.T, s Subject) {
	size := 50 << 20
	if testing.Short() {
		size = 6 << 20
	}
	founder, joiner, state := spawn(t, s, 1, 1), spawn(t, s, 2, 0), randomBytes(size)
	founder.awaitReady(t)
	for command := range slices.Chunk(state, 1<<20) {
		founder.propose(t, command)
	}
	ask[raft.SnapshotTaken](t, founder, &raft.TakeSnapshot{})
	must(t, "AddMember", founder.client.AddMember(patient(t), 2, s.Endpoints[1].Address))
	joiner.awaitReady(t)
	joiner.expectState(t, state)
	must(t, "Promote", joiner.client.Promote(patient(t), 2))
	must(t, "TransferLeadership", joiner.client.TransferLeadership(patient(t), 2))
	must(t, "RemoveMember", joiner.client.RemoveMember(patient(t), 1))
	joiner.propose(t, []byte("alone"))
}
