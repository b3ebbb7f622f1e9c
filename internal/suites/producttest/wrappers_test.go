package producttest

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/node"
	"example.com/raftactor/persist"
	raftremote "example.com/raftactor/remote"
)

// These tests wrap the library's parts as a program does that measures them.

// A meteredStore counts syncs. With unwraps, its storages have the method Unwrap.
type meteredStore struct {
	raft.Store
	syncs   *atomic.Int64
	unwraps bool
}

func (s meteredStore) Open(group string, id raft.ID) (node.Storage, error) {
	storage, err := s.Store.Open(group, id)
	metered := &meteredStorage{storage, s.syncs}
	if s.unwraps {
		return unwrappingStorage{metered}, err
	}
	return metered, err
}

type meteredStorage struct {
	node.Storage
	syncs *atomic.Int64
}

func (s *meteredStorage) Sync(seq uint64, done func(uint64, error)) bool {
	s.syncs.Add(1)
	return s.Storage.Sync(seq, done)
}

type (
	unwrappingStore   struct{ meteredStore }
	unwrappingStorage struct{ *meteredStorage }
)

func (s unwrappingStore) Unwrap() raft.Store     { return s.Store }
func (s unwrappingStorage) Unwrap() node.Storage { return s.Storage }

// The wrappers of a transport, with its links and receivers, and their twins with Unwrap.
type (
	meteredTransport struct {
		raft.Transport
		unwraps bool
	}
	meteredLink         struct{ node.Link }
	meteredReceiver     struct{ node.Receiver }
	unwrappingTransport struct{ meteredTransport }
	unwrappingLink      struct{ node.Link }
	unwrappingReceiver  struct{ node.Receiver }
)

func (t meteredTransport) Register(group string, id raft.ID, r node.Receiver) (node.Link, error) {
	if t.unwraps {
		link, err := t.Transport.Register(group, id, unwrappingReceiver{r})
		return unwrappingLink{link}, err
	}
	link, err := t.Transport.Register(group, id, meteredReceiver{r})
	return meteredLink{link}, err
}

func (t unwrappingTransport) Unwrap() node.Transport { return t.Transport }
func (l unwrappingLink) Unwrap() node.Link           { return l.Link }
func (r unwrappingReceiver) Unwrap() node.Receiver   { return r.Receiver }

// A storedMachine keeps its state on disk. A meteredMachine hides that, and a forwardingMachine
// does not.
type (
	storedMachine     struct{ named }
	meteredMachine    struct{ raft.Machine }
	forwardingMachine struct {
		raft.Machine
		raft.DurableMachine
	}
)

func (storedMachine) AppliedIndex() raft.Index { return 0 }

// watchWrappers returns a function that checks the warnings about wrappers so far. Each of its
// arguments has the words of one.
func watchWrappers(t *testing.T, w *simtest.World) (expect func(...[]string)) {
	var mu sync.Mutex
	var got []string
	w.OnLogRecord(func(record string) {
		mu.Lock()
		defer mu.Unlock()
		if strings.Contains(record, "a wrapper hides") {
			got = append(got, record)
		}
	})
	return func(want ...[]string) {
		t.Helper()
		synctest.Wait()
		mu.Lock()
		defer mu.Unlock()
		if len(got) != len(want) {
			t.Errorf("got the warnings %q, want %d", got, len(want))
		}
		for _, words := range want {
			hasAll := func(record string) bool {
				isMissing := func(word string) bool { return !strings.Contains(record, word) }
				return !slices.ContainsFunc(words, isMissing)
			}
			if !slices.ContainsFunc(got, hasAll) {
				t.Errorf("got the warnings %q, want one with %q", got, words)
			}
		}
	}
}

// openWrapped opens a text with one member, on a wrapped store.
func openWrapped(t *testing.T, p *simtest.Process, wrap func(raft.Store) raft.Store) *textValue {
	store, err := persist.Open(p.Options.Dir, persist.Options{SegmentBytes: 256 << 10})
	must(t, err)
	t.Cleanup(func() { store.Close() })
	p.Options.Dir, p.Options.Store = "", wrap(store)
	return openText(t, "text", p)[0]
}

func TestAWrappedStoreWithUnwrapKeepsItsAbilities(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p, expectWarnings, syncs := w.Processes(1)[0], watchWrappers(t, w), new(atomic.Int64)
		v := openWrapped(t, p, func(s raft.Store) raft.Store {
			return unwrappingStore{meteredStore{s, syncs, true}}
		})
		must(t, proposeBriefly(t, v, 1))
		if syncs.Load() == 0 {
			t.Error("the wrapper has seen no sync")
		}
		p.Disk.Fill(0)
		var err error
		for k := 0; err == nil && k < 100; k++ {
			err = proposeBriefly(t, v, 100<<10)
		}
		if !errors.Is(err, raft.ErrNoSpace) {
			t.Errorf("got %v on a full disk, want ErrNoSpace", err)
		}
		p.Disk.Heal()
		time.Sleep(time.Minute)
		must(t, v.Delete(patient(t)))
		expectWarnings()
	})
}

func TestAWrappedStoreWithoutUnwrapGetsWarnings(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		expectWarnings := watchWrappers(t, w)
		v := openWrapped(t, w.Processes(1)[0], func(s raft.Store) raft.Store {
			return meteredStore{s, new(atomic.Int64), false}
		})
		must(t, proposeBriefly(t, v, 1))
		expectWarnings(
			[]string{"producttest.meteredStore", "deletion of groups", "Unwrap() raft.Store"},
			[]string{"producttest.meteredStorage", "full disk", "Unwrap() node.Storage"})
	})
}

// spawnWrapped spawns the only member of a group on a wrapped transport, and returns its status.
func spawnWrapped(
	t *testing.T, p *simtest.Process, wrap func(raft.Transport) raft.Transport,
) *raft.Status {
	remote, err := raftremote.Start(p.System, raftremote.Config{Listen: p.Address, Insecure: true})
	must(t, err)
	t.Cleanup(func() { _ = remote.Stop(context.Background()) })
	pid, err := raft.Spawn(p.System.Root, raft.Config{
		Group: "g", ID: 1, Members: []raft.Member{{ID: 1, Address: p.Address}},
		Store: raft.NewMemoryStore(), Transport: wrap(remote.Transport()),
	}, func() raft.Machine { return named{} })
	must(t, err)
	t.Cleanup(func() { _ = p.System.Root.StopFuture(pid).Wait() })
	client := raft.NewClient(p.System, pid)
	defer client.Close()
	_, err = client.Propose(patient(t), nil)
	must(t, err)
	status, err := client.Status(patient(t), pid)
	must(t, err)
	return status
}

func TestAWrappedTransportWithUnwrapKeepsItsAbilities(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p, expectWarnings := w.Process(), watchWrappers(t, w)
		s := spawnWrapped(t, p, func(inner raft.Transport) raft.Transport {
			return unwrappingTransport{meteredTransport{inner, true}}
		})
		if s.Address != p.Address || s.ListenAddress == "" {
			t.Errorf("got the addresses %q and %q, want %s", s.Address, s.ListenAddress, p.Address)
		}
		expectWarnings()
	})
}

func TestAWrappedTransportWithoutUnwrapGetsWarnings(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		expectWarnings := watchWrappers(t, w)
		spawnWrapped(t, w.Process(), func(inner raft.Transport) raft.Transport {
			return meteredTransport{inner, false}
		})
		expectWarnings(
			[]string{"producttest.meteredTransport", "address", "Unwrap() node.Transport"},
			[]string{"producttest.meteredLink", "failover", "Unwrap() node.Link"},
			[]string{"producttest.meteredReceiver", "same name", "Unwrap() node.Receiver"})
	})
}

func TestAWrappedMachineGetsAWarningUnlessItForwardsItsAbilities(t *testing.T) {
	for name, c := range map[string]struct {
		machine  raft.Machine
		warnings [][]string
	}{
		"without abilities": {meteredMachine{named{}}, nil},
		"forwarded":         {forwardingMachine{storedMachine{}, storedMachine{}}, nil},
		"hidden": {
			meteredMachine{storedMachine{}},
			[][]string{{"producttest.meteredMachine", "cannot restart", "AppliedIndex"}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				p, expectWarnings := w.Processes(1)[0], watchWrappers(t, w)
				m, err := raftactor.OpenMachine(p.System, "g", p.Options,
					func() raft.Machine { return c.machine })
				must(t, err)
				defer m.Close(t.Context())
				_, err = m.Client().Propose(patient(t), nil)
				must(t, err)
				expectWarnings(c.warnings...)
			})
		})
	}
}

// A privateWrapper keeps its state machine in an unexported field.
type privateWrapper struct {
	machineField
}

type machineField = raft.Machine

func TestAWrapperThatHidesAppliedIndexAppliesNoCommandTwice(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p, stored := w.Founder(), new(storedCensus)
		for run := range 2 {
			p.Restart()
			m, err := raftactor.OpenMachine(p.System, "g", p.Options,
				func() raft.Machine { return privateWrapper{stored} })
			must(t, err)
			if _, err = m.Client().Propose(patient(t), nil); run == 0 {
				must(t, err)
			} else {
				expectError(t, m.Err(), "privateWrapper, hides the method AppliedIndex")
			}
			must(t, m.Close(patient(t)))
		}
		if stored.count != 1 {
			t.Errorf("got %d commands, want 1", stored.count)
		}
	})
}
