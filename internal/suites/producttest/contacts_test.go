package producttest

import (
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/harness/simtest"
)

func openContact(t *testing.T, p *simtest.Process) *sumValue {
	return closing(t)(raftactor.Open(p.System, "g", p.Options, addUp))
}

// connectToTwo opens a group, and returns a client whose contacts are the first two processes.
func connectToTwo(t *testing.T, w *simtest.World, p []*simtest.Process) *sumValue {
	for _, process := range p {
		openContact(t, process)
	}
	contacts, o := p[0].Address+","+p[1].Address, raftactor.Options{Insecure: true}
	client := closing(t)(raftactor.Connect(w.System(), "g", contacts, o, addUp))
	if _, err := client.Propose(t.Context(), 1); err != nil {
		t.Fatal(err)
	}
	time.Sleep(time.Second) // all members know the leader
	return client
}

func TestASilentContactDelaysAStatusByItsHeadStart(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		client := connectToTwo(t, w, p)
		if s, err := client.Status(t.Context()); s.GetId() != 1 {
			t.Errorf("got member %d, %v, want that of the first contact", s.GetId(), err)
		}
		p[0].Silence()
		start := time.Now()
		s, err := client.Status(t.Context())
		if took := time.Since(start); s.GetId() != 2 || took > 300*time.Millisecond {
			t.Errorf("got member %d, %v after %v, want 2 within 300ms", s.GetId(), err, took)
		}
	})
}

func TestAStatusPrefersAContactThatKnowsALeader(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		client := connectToTwo(t, w, p)
		p[0].Cut(p[1], p[2])
		time.Sleep(time.Minute)
		if s, err := client.Status(t.Context()); s.GetId() != 2 {
			t.Errorf("got member %d, %v, want 2", s.GetId(), err)
		}
	})
}

func TestTheLastContactHasAllTheTimeForAStatus(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		client := connectToTwo(t, w, p)
		p[0].Silence()
		p[1].SetLink(simtest.Link{Delay: 700 * time.Millisecond})
		if s, err := client.Status(t.Context()); s.GetId() != 2 {
			t.Errorf("got member %d, %v, want 2", s.GetId(), err)
		}
	})
}

func TestAForcedDeletionSparesAnotherGroupAtTheAddressOfAMember(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		first, _, third := openContact(t, p[0]), openContact(t, p[1]), openContact(t, p[2])
		if _, err := first.Propose(t.Context(), 1); err != nil {
			t.Fatal(err)
		}
		if err := third.Close(t.Context()); err != nil {
			t.Fatal(err)
		}
		p[2].Restart()
		p[2].Cut(p[0], p[1]) // until it has founded its own group
		p[2].Options.Dir, p[2].Options.Founders = t.TempDir(), "3="+p[2].Address
		stranger := openContact(t, p[2])
		if _, err := stranger.Propose(t.Context(), 1); err != nil {
			t.Fatal(err)
		}
		p[2].Heal()
		time.Sleep(time.Minute)
		// The stranger's process keeps its connections during the deletion.
		cfg := group.Config{Name: "g", Contacts: []string{p[0].Address}}
		client := group.Connect(p[2].System, cfg)
		defer client.Disconnect()
		missed, err := client.Delete(t.Context(), true)
		if len(missed) != 1 || missed[0].Id != 3 || stranger.Err() != nil {
			t.Errorf("missed %v, %v, and the stranger has ended with %v; want to miss member 3",
				missed, err, stranger.Err())
		}
	})
}
