//go:build unix

package remoting_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/historytest"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/waittest"
	"example.com/raftactor/remote/certs"
)

// A listGroup is a group in three processes, with the history of its calls.
type listGroup struct {
	*proctest.Fleet
	t       *testing.T
	members []raft.Member
	// processes are those of the hosts, for other goroutines than the test's.
	processes [3]atomic.Pointer[proctest.Process]

	clock, lastValue atomic.Int64
	mu               sync.Mutex
	history          []historytest.Operation // guarded by mu
}

// callTimeout leaves a process the time to report the end of its own patience.
const callTimeout = 2 * patience

func startListGroup(t *testing.T) *listGroup {
	g := &listGroup{Fleet: proctest.NewFleet(t, 3, proctest.WithTLS), t: t}
	for _, h := range g.Hosts {
		g.members = append(g.members, raft.Member{ID: raft.ID(h.ID), Address: h.Remoting})
	}
	for _, h := range g.Hosts {
		g.start(h)
	}
	return g
}

func (g *listGroup) start(h *proctest.Host) {
	h.Start(proctest.Child(g.t, settings{h.Wiring, g.members}))
	g.processes[h.Index].Store(h.Process)
}

// awaitLeader waits until all processes serve reads, and returns the index of their leader.
func (g *listGroup) awaitLeader() (index int) {
	g.t.Helper()
	for _, h := range g.Hosts {
		id, err := h.Call[int]("Leader", patience, callTimeout)
		check(g.t, err)
		if id != 0 {
			index = id - 1
		}
	}
	return index
}

// call appends a value or reads at a process, and records that.
func (g *listGroup) call(k int, isRead bool) historytest.Outcome {
	begin, value := g.clock.Add(1), 0
	if !isRead {
		value = int(g.lastValue.Add(1))
	}
	op, err := g.processes[k].Load().Call[historytest.Operation]("Do", value, callTimeout)
	if errors.Is(err, proctest.ErrNoReply) {
		g.t.Error(err)
	}
	if err != nil {
		op.Outcome, op.Detail = historytest.Unknown, err.Error()
	}
	op.Call, op.Value, op.Begin, op.End = g.Hosts[k].Name, value, begin, g.clock.Add(1)
	g.mu.Lock()
	defer g.mu.Unlock()
	g.history = append(g.history, op)
	return op.Outcome
}

// startLoad calls all processes until stop.
func (g *listGroup) startLoad() (stop func()) {
	ctx, cancel := context.WithCancel(g.t.Context())
	var callers sync.WaitGroup
	for caller := range 9 {
		callers.Go(func() {
			for ctx.Err() == nil {
				if g.call(caller%3, caller < 3) != historytest.Acknowledged {
					time.Sleep(100 * time.Millisecond)
				}
				time.Sleep(rand.N(20 * time.Millisecond))
			}
		})
	}
	return func() {
		cancel()
		callers.Wait()
	}
}

// The faults alternate between kills and freezes, of the leader and of a follower.
func TestKillsAndFreezesLeaveALinearizableHistory(t *testing.T) {
	sampletest.SkipIfQuick(t)
	g, faults := startListGroup(t), 0
	stopLoad := g.startLoad()
	for range sampletest.Rounds(t, 2) {
		for range 4 {
			victim, isKill := (g.awaitLeader()+faults/2%2)%3, faults%2 == 0
			time.Sleep(rand.N(500 * time.Millisecond))
			g.interrupt(g.Hosts[victim], isKill, rand.N(4*time.Second))
			faults++
		}
	}
	g.awaitLeader()
	stopLoad()
	var final []int
	for _, h := range g.Hosts {
		var err error
		final, err = h.Call[[]int]("Values", patience, callTimeout)
		check(t, err)
		check(t, historytest.Check(g.history, final))
	}
	t.Logf("%d faults, %d calls, %d applied commands", faults, len(g.history), len(final))
}

// interrupt kills or freezes a process. Unless the outage is short, the others must commit during
// it.
func (g *listGroup) interrupt(victim *proctest.Host, isKill bool, outage time.Duration) {
	if isKill {
		victim.Kill()
		defer g.start(victim)
	} else {
		victim.Pause()
		defer victim.Resume()
	}
	time.Sleep(outage)
	if outage > time.Second {
		waittest.Until(g.t, "a commit during the outage", func() bool {
			return g.call((victim.Index+1)%3, false) == historytest.Acknowledged
		})
	}
}

func TestMutualTLSAdmitsOnlyCertificatesOfItsCA(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	g := startListGroup(t)
	g.awaitLeader()
	other, err := certs.NewAuthority()
	check(t, err)
	issuedBy := func(authorities ...*certs.Authority) credentials.TransportCredentials {
		config := &tls.Config{RootCAs: x509.NewCertPool()}
		config.RootCAs.AppendCertsFromPEM(g.Authority.PEM())
		for _, a := range authorities {
			certificate, key, err := a.Issue("raft://test/sender", "127.0.0.1")
			check(t, err)
			pair, err := tls.X509KeyPair(certificate, key)
			check(t, err)
			config.Certificates = append(config.Certificates, pair)
		}
		return credentials.NewTLS(config)
	}
	for name, test := range map[string]struct {
		sender     credentials.TransportCredentials
		isAdmitted bool
	}{
		"the same CA":    {issuedBy(g.Authority), true},
		"a different CA": {issuedBy(other), false},
		"no certificate": {issuedBy(), false},
		"no TLS":         {insecure.NewCredentials(), false},
	} {
		err := connect(t.Context(), g.Hosts[0].Remoting, test.sender)
		if (err == nil) != test.isAdmitted {
			t.Errorf("%s: got the error %v, want admitted: %t", name, err, test.isAdmitted)
		}
	}
}

// connect does the handshake of remoting.
func connect(ctx context.Context, address string, sender credentials.TransportCredentials) error {
	conn, err := grpc.NewClient(address, grpc.WithTransportCredentials(sender))
	if err != nil {
		return err
	}
	defer conn.Close()
	stream, err := remote.NewRemotingClient(conn).Receive(ctx)
	if err != nil {
		return err
	}
	kind := &remote.ConnectRequest_ServerConnection{ServerConnection: &remote.ServerConnection{}}
	err = stream.Send(&remote.RemoteMessage{MessageType: &remote.RemoteMessage_ConnectRequest{
		ConnectRequest: &remote.ConnectRequest{ConnectionType: kind},
	}})
	if err == nil {
		_, err = stream.Recv()
	}
	return err
}
