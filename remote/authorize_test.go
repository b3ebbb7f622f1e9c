package raftremote_test

import (
	"errors"
	"slices"
	"testing"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	groups "example.com/raftactor/internal/group"
	raftremote "example.com/raftactor/remote"
	"example.com/raftactor/remote/proxytest"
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
	for operation, err := range map[string]error{
		"list":   listErr,
		"drain":  groups.DrainAt(ctx, other, r.Address(), patience),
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
