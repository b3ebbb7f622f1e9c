package remotetest

import (
	"errors"
	"slices"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/contract/registry"
	groups "example.com/raftactor/internal/group"
	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/raftpb"
	raftremote "example.com/raftactor/remote"
)

// A function that was written before the requests to a whole system cannot name them.
func TestADenialForOneGroupCoversTheRequestsToItsSystem(t *testing.T) {
	t.Parallel()
	own, other := newSystem(), newSystem()
	r, err := raftremote.Start(own, raftremote.Config{
		Listen: proxytest.FreeAddress(t), Insecure: true,
		Authorize: func(_ raftremote.Identity, r raftremote.Request) error {
			switch r.Message.(type) {
			case *raft.ChangeMembers, *raft.TransferLeadership:
				if r.Group == "g" {
					return errors.New("g is protected")
				}
			case *raft.GetStatus:
				if r.Group == "secret" {
					return errors.New("no such group")
				}
			}
			return nil
		},
	})
	check(t, err)
	t.Cleanup(func() { check(t, r.Stop(patient(t))) })
	for _, name := range []string{"g", "open", "secret"} {
		openSum(t, own, name, raftactor.Options{Remote: r})
	}
	ctx, options := patient(t), raftactor.Options{Insecure: true}
	protected := connectSum(t, other, r.Address(), options)
	_, listErr := raftactor.GroupsAt(ctx, other, r.Address(), options)
	leader, err := protected.Status(ctx)
	check(t, err)
	_, checkErr := groups.CheckStop(ctx, other, leader, leader.Id)
	_, drainErr := groups.DrainAt(ctx, other, r.Address(), patience)
	for operation, err := range map[string]error{
		"list":   listErr,
		"check":  checkErr,
		"drain":  drainErr,
		"resume": groups.ResumeAt(ctx, other, r.Address()),
		"delete": protected.Delete(ctx),
	} {
		if !errors.Is(err, raft.ErrDenied) {
			t.Errorf("%s: got %v, want ErrDenied", operation, err)
		}
	}
	open, err := raftactor.Connect(other, "open", r.Address(), options, addTo)
	check(t, err)
	check(t, open.Delete(ctx))
	if names := raftactor.Groups(own); !slices.Contains(names, "g") {
		t.Errorf("got the groups %v, want g among them", names)
	}
}

func TestADenialOfTheStatusCoversTheFoundersAndAFailure(t *testing.T) {
	t.Parallel()
	own, other := newSystem(), newSystem()
	r, err := raftremote.Start(own, raftremote.Config{
		Listen: proxytest.FreeAddress(t), Insecure: true,
		Authorize: func(_ raftremote.Identity, r raftremote.Request) error {
			if _, ok := r.Message.(*raft.GetStatus); ok && r.Group == "secret" {
				return errors.New("no such group")
			}
			return nil
		},
	})
	check(t, err)
	t.Cleanup(func() { check(t, r.Stop(patient(t))) })
	openSum(t, own, "g", raftactor.Options{Remote: r})
	secret, err := raftactor.Open(own, "secret", alone(raftactor.Options{Remote: r}),
		func(*int, int) (int, error) { panic("poison") })
	check(t, err)
	connectSum(t, other, r.Address(), raftactor.Options{Insecure: true})
	for name, want := range map[string]bool{"g": false, "secret": true} {
		reply, err := other.Root.RequestFuture(actor.NewPID(r.Address(), registry.AgentName),
			&raftpb.GetFounders{Group: name}, patience).Result()
		if _, isDenied := reply.(*raftpb.Rejected); err != nil || isDenied != want {
			t.Errorf("the founders of %s: got %v, %v, want a denial: %t", name, reply, err, want)
		}
	}

	_, _ = secret.Propose(patient(t), 1)
	<-secret.Done()
	defer secret.Close(patient(t))
	if list, err := groups.ListAt(patient(t), other, r.Address()); !errors.Is(err, raft.ErrDenied) {
		t.Errorf("got %v, %v, want ErrDenied", list, err)
	}
	reply, err := other.Root.RequestFuture(actor.NewPID(r.Address(), registry.AgentName),
		&raftpb.GetFailedMembers{Group: "secret"}, patience).Result()
	if _, isDenied := reply.(*raftpb.Rejected); !isDenied {
		t.Errorf("the failed members: got %v, %v, want a denial", reply, err)
	}
}
