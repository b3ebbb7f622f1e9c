package remoting_test

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/waittest"
	"example.com/raftactor/internal/raftctl"
	"example.com/raftactor/persist"
	"example.com/raftactor/remote/remoting"
)

// A site is a host with the directory of a member of the group "bank". Each start has a new
// transport, which knows no more than that of a new process.
type site struct {
	*host
	t   *testing.T
	id  raft.ID
	dir string

	pid    *actor.PID
	client *raft.Client
	stop   func() // does nothing while the member is down
}

// newSites returns sites with the IDs from 1 up.
func newSites(t *testing.T, count int) (sites []*site) {
	for k, h := range startHosts(t, count, remoting.Prepare) {
		sites = append(sites, newSite(t, h, raft.ID(k+1)))
	}
	return sites
}

func newSite(t *testing.T, h *host, id raft.ID) *site {
	s := &site{host: h, t: t, id: id, dir: t.TempDir(), stop: func() {}}
	t.Cleanup(func() { s.stop() })
	return s
}

func (s *site) address() string { return s.system.Address() }

func foundersAt(sites ...*site) (founders []raft.Member) {
	for _, s := range sites {
		founders = append(founders, raft.Member{ID: s.id, Address: s.address()})
	}
	return founders
}

// bootstrap starts a group with the value 1.
func bootstrap(sites ...*site) {
	for _, s := range sites {
		s.start(foundersAt(sites...)...)
	}
	sites[0].add(1)
	expectValues(sites, 1)
}

func (s *site) start(founders ...raft.Member) {
	s.t.Helper()
	transport, err := remoting.New(s.system, s.remote)
	check(s.t, err)
	s.startWith(transport, founders...)
	stopMember := s.stop
	s.stop = func() {
		stopMember()
		ctx, cancel := context.WithTimeout(context.Background(), 200*time.Millisecond)
		defer cancel()
		_ = transport.Stop(ctx) // a peer without a transport acknowledges nothing
	}
}

func (s *site) startWith(transport raft.Transport, founders ...raft.Member) {
	s.t.Helper()
	store, err := persist.Open(s.dir, persist.Options{})
	check(s.t, err)
	stopped := make(chan struct{})
	s.pid, err = raft.Spawn(s.system.Root, raft.Config{
		Group: "bank", ID: s.id, Members: founders, Store: store, Transport: transport,
		OnStopped: func() { close(stopped) },
	}, newList)
	check(s.t, err)
	s.client = raft.NewClient(s.system, s.pid)
	s.stop = func() {
		s.stop = func() {}
		s.client.Close()
		check(s.t, s.system.Root.StopFuture(s.pid).Wait())
		<-stopped
		check(s.t, store.Close())
	}
}

func newList() raft.Machine { return new(list) }

func stopAll(sites ...*site) {
	for _, s := range sites {
		s.stop()
	}
}

func patient(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	t.Cleanup(cancel)
	return ctx
}

func (s *site) add(value uint64) {
	s.t.Helper()
	_, err := s.client.Propose(patient(s.t), binary.BigEndian.AppendUint64(nil, value))
	check(s.t, err)
}

// expectValues checks that each member catches up, and reads the values.
func expectValues(sites []*site, want ...int) {
	for _, s := range sites {
		s.t.Helper()
		_, err := s.client.Ready(patient(s.t), s.pid)
		check(s.t, err)
		expectList(s.t, s.client, want...)
	}
}

func expectList(t *testing.T, client *raft.Client, want ...int) {
	t.Helper()
	result, err := client.Query(patient(t), []byte("values"))
	check(t, err)
	var got []int
	check(t, json.Unmarshal(result.Data, &got))
	if !slices.Equal(got, want) {
		t.Fatalf("got the values %v, want %v", got, want)
	}
}

func (s *site) status() *raft.Status {
	s.t.Helper()
	status, err := s.client.Status(patient(s.t), s.pid)
	check(s.t, err)
	return status
}

// grow starts a new member, and makes it a voter.
func (s *site) grow(joiner *site) {
	s.t.Helper()
	joiner.start()
	check(s.t, s.client.AddMember(patient(s.t), joiner.id, joiner.address()))
	s.promote(joiner)
}

// replace makes a member with a new directory a voter.
func (s *site) replace(other *site, address string) {
	s.t.Helper()
	s.repeat("a replacement", func(ctx context.Context) error {
		return s.client.ReplaceMember(ctx, other.id, address, other.status().Incarnation)
	})
	s.promote(other)
}

func (s *site) promote(learner *site) {
	s.t.Helper()
	s.repeat("a promotion", func(ctx context.Context) error {
		return s.client.Promote(ctx, learner.id)
	})
}

// repeat repeats a membership change until its preconditions hold.
func (s *site) repeat(want string, change func(context.Context) error) {
	s.t.Helper()
	waittest.Until(s.t, want, func() bool {
		err := change(patient(s.t))
		if !errors.Is(err, raft.ErrFailedPrecondition) {
			check(s.t, err)
		}
		return err == nil
	})
}

// lead makes the member the leader. A transfer fails if its target is slow.
func (s *site) lead() {
	s.t.Helper()
	waittest.Until(s.t, "a transfer", func() bool {
		return s.client.TransferLeadership(patient(s.t), s.id) == nil
	})
}

// expectAddresses checks that the member lists exactly the addresses of some sites.
func (s *site) expectAddresses(sites ...*site) {
	s.t.Helper()
	var got []raft.Member
	for _, m := range s.status().Members {
		got = append(got, raft.Member{ID: raft.ID(m.Id), Address: m.Address})
	}
	if want := foundersAt(sites...); !slices.Equal(got, want) {
		s.t.Errorf("member %d: got the members %#v, want %#v", s.id, got, want)
	}
}

// ctl runs raftctl, and checks that it succeeds with a text in its output.
func ctl(t *testing.T, want string, args ...string) {
	t.Helper()
	var out strings.Builder
	code := raftctl.Run(raftctl.NewSystem, args, &out, &out)
	t.Logf("raftctl %v:\n%s", args, &out)
	if code != 0 || !strings.Contains(out.String(), want) {
		t.Errorf("got the code %d, want 0 and %q", code, want)
	}
}
