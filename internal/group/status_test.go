package group_test

import (
	"context"
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/internal/simtest"
)

func add(sum *int, n int) (int, error) {
	*sum += n
	return *sum, nil
}

type sum = raftactor.Value[int, int, int]

// connect opens a group, and returns a client whose contacts are the first two processes.
func connect(t *testing.T, w *simtest.World, p []*simtest.Process) *sum {
	closing := func(v *sum, err error) *sum {
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = v.Close(context.Background()) })
		return v
	}
	for _, process := range p {
		closing(raftactor.Open(process.System, "g", process.Options, add))
	}
	contacts, o := p[0].Address+","+p[1].Address, raftactor.Options{Insecure: true}
	client := closing(raftactor.Connect(w.System(), "g", contacts, o, add))
	if _, err := client.Propose(t.Context(), 1); err != nil {
		t.Fatal(err)
	}
	time.Sleep(time.Second) // all members know the leader
	return client
}

func TestASilentContactDelaysAStatusByItsHeadStart(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		client := connect(t, w, p)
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
