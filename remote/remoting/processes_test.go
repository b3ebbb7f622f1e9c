//go:build unix

package remoting_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"math/rand/v2"
	"net/rpc"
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
	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/remote/certs"
)

// A fleet is a group in three processes, with the history of its calls.
type fleet struct {
	t         *testing.T
	authority *certs.Authority
	settings  [3]settings
	processes [3]*proctest.Process
	clients   [3]atomic.Pointer[rpc.Client]

	clock, lastValue atomic.Int64
	mu               sync.Mutex
	history          []historytest.Operation // guarded by mu
}

func startFleet(t *testing.T) *fleet {
	authority, err := certs.NewAuthority()
	check(t, err)
	f, certDir := &fleet{t: t, authority: authority}, t.TempDir()
	check(t, authority.WriteFiles(certDir, "host", "raft://test/host", "127.0.0.1"))
	var members []raft.Member
	for k := range f.settings {
		members = append(members,
			raft.Member{ID: raft.ID(k + 1), Address: proxytest.FreeAddress(t)})
	}
	for k, m := range members {
		f.settings[k] = settings{ID: m.ID, Members: members, Dir: t.TempDir(), CertDir: certDir}
		f.start(k)
	}
	return f
}

func (f *fleet) start(k int) {
	cmd := proctest.Child(f.t, f.settings[k])
	cmd.Env = append(cmd.Environ(), "GORACE=halt_on_error=1") // a kill would hide the exit code
	p := proctest.Start(f.t, fmt.Sprint("member ", k+1), cmd)
	f.processes[k] = p
	f.clients[k].Store(rpc.NewClient(pipes{p.Output, p.Input}))
}

// await waits until some processes serve reads, and returns the process of their leader.
func (f *fleet) await(processes ...int) int {
	f.t.Helper()
	var leader int
	for _, k := range processes {
		check(f.t, f.clients[k].Load().Call("Member.Leader", patience, &leader))
	}
	return max(leader-1, 0)
}

// call appends a value or reads at a process, and records that.
func (f *fleet) call(k int, isRead bool) historytest.Outcome {
	op := historytest.Operation{Call: fmt.Sprint("member ", k+1), Begin: f.clock.Add(1)}
	if !isRead {
		op.Value = int(f.lastValue.Add(1))
	}
	if err := f.clients[k].Load().Call("Member.Do", op.Value, &op); err != nil {
		op.Outcome, op.Detail = historytest.Unknown, err.Error()
	}
	op.End = f.clock.Add(1)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.history = append(f.history, op)
	return op.Outcome
}

// startLoad calls all processes until stop.
func (f *fleet) startLoad() (stop func()) {
	ctx, cancel := context.WithCancel(f.t.Context())
	var callers sync.WaitGroup
	for caller := range 9 {
		callers.Go(func() {
			for ctx.Err() == nil {
				if f.call(caller%3, caller < 3) != historytest.Acknowledged {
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
	f, faults := startFleet(t), 0
	stopLoad := f.startLoad()
	for range sampletest.Rounds(t, 2) {
		for range 4 {
			victim, isKill := (f.await(0, 1, 2)+faults/2%2)%3, faults%2 == 0
			time.Sleep(rand.N(500 * time.Millisecond))
			f.interrupt(victim, isKill, rand.N(4*time.Second))
			faults++
		}
	}
	f.await(0, 1, 2)
	stopLoad()
	var final []int
	for k := range f.clients {
		check(t, f.clients[k].Load().Call("Member.Values", patience, &final))
		check(t, historytest.Check(f.history, final))
	}
	t.Logf("%d faults, %d calls, %d applied commands", faults, len(f.history), len(final))
}

// interrupt kills or freezes a process. Unless the outage is short, the others must commit during
// it.
func (f *fleet) interrupt(victim int, isKill bool, outage time.Duration) {
	if p := f.processes[victim]; isKill {
		p.Kill()
		defer f.start(victim)
	} else {
		p.Pause()
		defer p.Resume()
	}
	time.Sleep(outage)
	if outage > time.Second {
		eventually(f.t, "a commit during the outage", func() bool {
			return f.call((victim+1)%3, false) == historytest.Acknowledged
		})
	}
}

func TestMutualTLSAdmitsOnlyCertificatesOfItsCA(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	f := startFleet(t)
	f.await(0, 1, 2)
	other, err := certs.NewAuthority()
	check(t, err)
	issuedBy := func(authorities ...*certs.Authority) credentials.TransportCredentials {
		config := &tls.Config{RootCAs: x509.NewCertPool()}
		config.RootCAs.AppendCertsFromPEM(f.authority.PEM())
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
		"the same CA":    {issuedBy(f.authority), true},
		"a different CA": {issuedBy(other), false},
		"no certificate": {issuedBy(), false},
		"no TLS":         {insecure.NewCredentials(), false},
	} {
		err := connect(t.Context(), f.settings[0].Members[0].Address, test.sender)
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
