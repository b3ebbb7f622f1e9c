package remoting_test

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"flag"
	"io"
	"log"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/historytest"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/persist"
	"example.com/raftactor/remote/remoting"
)

func TestMain(m *testing.M) {
	if s, isChild := proctest.Settings[settings](); isChild {
		if err := runMember(s); err != nil {
			log.Panic(err)
		}
		return
	}
	_ = flag.Set("test.parallel", "8") // most tests only wait; the command line prevails
	m.Run()
}

// settings describe the process of a member.
type settings struct {
	proctest.Wiring
	Members []raft.Member
}

// runMember runs a member with mutual TLS, and serves calls until the standard input ends.
func runMember(s settings) error {
	config := configAt(s.Remoting)
	certificate, key, ca := s.TLSFiles()
	if err := requireTLS(config, certificate, key, ca); err != nil {
		return err
	}
	remoting.Prepare(config)
	system := actor.NewActorSystem()
	r := remote.NewRemote(system, config)
	r.Start()
	transport, err := remoting.New(system, r)
	if err != nil {
		return err
	}
	store, err := persist.Open(s.Dir, persist.Options{})
	if err != nil {
		return err
	}
	pid, err := raft.Spawn(system.Root, raft.Config{
		Group: "list", ID: raft.ID(s.ID), Members: s.Members, Store: store, Transport: transport,
		SnapshotEntries: 500, RetainEntries: 100, // outages need snapshots
		OnFailure: func(err error) { log.Panic(err) },
	}, func() raft.Machine { return new(list) })
	if err != nil {
		return err
	}
	return proctest.Serve(&Member{system, pid, raft.NewClient(system, pid)})
}

// A list is the state machine of package historytest. A command begins with its value.
type list struct {
	Values []int
	Digest historytest.Digest
}

func (l *list) Apply(c raft.Command) ([]byte, error) {
	value := int(binary.BigEndian.Uint64(c.Data))
	l.Values, l.Digest = append(l.Values, value), l.Digest.With(value)
	return json.Marshal(l.Digest)
}

func (l *list) Query(query []byte) ([]byte, error) {
	if string(query) == "values" {
		return json.Marshal(l.Values)
	}
	return json.Marshal(l.Digest)
}

func (l *list) Snapshot() (raft.View, error) {
	data, err := json.Marshal(l)
	return raft.BytesView(data), err
}

func (l *list) Restore(snapshot io.Reader) error { return json.NewDecoder(snapshot).Decode(l) }

// Member has the calls that a child serves.
type Member struct {
	system *actor.ActorSystem
	pid    *actor.PID
	client *raft.Client
}

// Do appends a value, or reads if that is zero. Odd values go without a session, so that a repeated
// delivery or a wrong Drop shows in the history.
func (m *Member) Do(value int, op *historytest.Operation) error {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	command := binary.BigEndian.AppendUint64(nil, uint64(value))
	if value%101 == 0 {
		command = append(command, make([]byte, 300<<10)...) // several packets
	}
	var result raft.Result
	var err error
	switch {
	case value == 0:
		result, err = m.client.Query(ctx, nil)
	case value%2 == 0:
		result, err = m.client.Propose(ctx, command)
	default:
		result.Data, err = m.proposePlainly(command)
	}
	op.Outcome = historytest.OutcomeOf(err)
	if err != nil {
		op.Detail = err.Error()
		return nil
	}
	return json.Unmarshal(result.Data, &op.Result)
}

func (m *Member) proposePlainly(command []byte) ([]byte, error) {
	future := m.system.Root.RequestFuture(m.pid, &raft.Propose{Command: command}, patience)
	reply, err := future.Result()
	switch reply := reply.(type) {
	case *raft.Proposed:
		return reply.Result, nil
	case *raft.Rejected:
		return nil, reply.Err()
	}
	return nil, err
}

// Leader waits until this member has caught up, and returns its leader.
func (m *Member) Leader(timeout time.Duration, leader *int) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	if _, err := m.client.Ready(ctx, m.pid); err != nil {
		return err
	}
	status, err := m.client.Status(ctx, m.pid)
	*leader = int(status.GetLeader())
	return err
}

// Values reads the whole list.
func (m *Member) Values(timeout time.Duration, values *[]int) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	result, err := m.client.Query(ctx, []byte("values"))
	if err != nil {
		return err
	}
	return json.Unmarshal(result.Data, values)
}
