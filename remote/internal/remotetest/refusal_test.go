package remotetest

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
	raftremote "example.com/raftactor/remote"
	"example.com/raftactor/remote/certs"
)

type sinkValue = raftactor.Value[int, string, int]

// openSink opens a group that ignores its commands. The first member leads.
func openSink(t *testing.T, processes []*simtest.Process) (members []*sinkValue) {
	for _, p := range processes {
		v, err := raftactor.Open(p.System, "g", p.Options,
			func(*int, string) (int, error) { return 0, nil })
		check(t, err)
		t.Cleanup(func() { _ = v.Close(context.Background()) })
		members = append(members, v)
	}
	check(t, members[0].TransferLeadership(patient(t), 1))
	_, err := members[0].Propose(patient(t), "")
	check(t, err)
	return members
}

// openWithExpiry returns the members of a group after the certificate of one has expired.
func openWithExpiry(t *testing.T, p []*simtest.Process, expired int) []*sinkValue {
	const validity = 30 * time.Second
	authority, err := certs.NewAuthority()
	check(t, err)
	for i := range p {
		dir, name := t.TempDir(), fmt.Sprint("db", i+1)
		host, _, _ := strings.Cut(p[i].Address, ":")
		if authority.Validity = time.Hour; i+1 == expired {
			authority.Validity = validity
		}
		check(t, authority.WriteFiles(dir, name, "raft://c/"+name, host))
		p[i].Options.Insecure, p[i].Options.TLS = false, filepath.Join(dir, name)
	}
	members := openSink(t, p)
	time.Sleep(validity + time.Minute)
	return members
}

func TestARefusedConnectionLeavesTheOthersOpen(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		// No other member leads at first, and so has a connection for entries.
		p[1].Options.Priority, p[2].Options.Priority = raftactor.NeverLeads, raftactor.NeverLeads
		members := openWithExpiry(t, p, 1)
		var losses atomic.Int64
		for _, each := range p {
			each.System.EventStream.Subscribe(func(event any) {
				if _, ok := event.(raftremote.PeerUnreachable); ok {
					losses.Add(1)
				}
			})
		}
		// Each member dials the others, as for its status page.
		for _, from := range p {
			for _, to := range p {
				from.System.Root.Send(actor.NewPID(to.Address, "raft/g/0"), &raft.GetStatus{})
			}
		}
		time.Sleep(3 * time.Second)
		if got := problemsOf(t, members[1]); !strings.Contains(got, "was valid until") {
			t.Errorf("got the problems %s, want the refusal", got)
		}
		for _, v := range members { // the followers forward their first commands
			_, err := v.Propose(patient(t), "")
			check(t, err)
			check(t, v.Read(patient(t), func(*int) {}))
		}
		if got := losses.Load(); got > 0 {
			t.Errorf("got %d events about unreachable peers, want none", got)
		}
	})
}

// The member wins its election on the old connections, and gets no new ones for its entries.
func TestALeaderWhoseEntriesAreRefusedGivesWay(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		members := openWithExpiry(t, w.Processes(3), 3)
		_ = members[0].TransferLeadership(patient(t), 3) // it may not last
		time.Sleep(5 * time.Second)
		for range 30 {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			_, err := members[1].Propose(ctx, "")
			cancel()
			check(t, err)
			time.Sleep(time.Second)
		}
	})
}

func problemsOf(t *testing.T, v *sinkValue) string {
	t.Helper()
	s, err := v.Status(t.Context())
	check(t, err)
	return fmt.Sprint(s.Problems)
}
