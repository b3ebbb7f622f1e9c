package looptest_test

import (
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"

	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/contract/spawn"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/memory"
	"example.com/raftactor/node"
)

func TestValidateNamesEveryFault(t *testing.T) {
	valid := config.Config{
		Group: "g", ID: 1, Members: []node.Member{{ID: 1}, {ID: 2}}, Store: memory.NewStore(),
		Transport: memory.NewTransport(),
	}
	if err := valid.Validate(); err != nil {
		t.Fatal(err)
	}
	for text, change := range map[string]func(*config.Config){
		"Group":                     func(c *config.Config) { c.Group = "" },
		`Group is "a/b"`:            func(c *config.Config) { c.Group = "a/b" },
		"invalid ID 0":              func(c *config.Config) { c.ID = 0 },
		"Store is nil":              func(c *config.Config) { c.Store = nil },
		"Transport is nil":          func(c *config.Config) { c.Transport = nil },
		"does not contain member 9": func(c *config.Config) { c.ID = 9 },
		"duplicate": func(c *config.Config) {
			c.Members = []node.Member{{ID: 1}, {ID: 1}}
		},
		"invalid member id 0": func(c *config.Config) {
			c.Members = []node.Member{{ID: 1}, {ID: 0}}
		},
		"TickInterval is -1s": func(c *config.Config) {
			c.TickInterval = -time.Second
		},
		"TickInterval is 1ns": func(c *config.Config) { c.TickInterval = 1 },
		"HeartbeatInterval is -1s": func(c *config.Config) {
			c.HeartbeatInterval = -time.Second
		},
		"ElectionTimeout is -1s": func(c *config.Config) {
			c.ElectionTimeout = -time.Second
		},
		"RequestTimeout is -1s": func(c *config.Config) {
			c.RequestTimeout = -time.Second
		},
		"DiskStallTimeout is -1s": func(c *config.Config) {
			c.DiskStallTimeout = -time.Second
		},
		"must be less than ElectionTimeout": func(c *config.Config) {
			c.HeartbeatInterval = time.Second
		},
		"must be less than ElectionTicks": func(c *config.Config) {
			c.TickInterval = time.Second
		},
		"CommandBytesMax is -1":     func(c *config.Config) { c.CommandBytesMax = -1 },
		"UncommittedBytesMax is -1": func(c *config.Config) { c.UncommittedBytesMax = -1 },
		"RequestsMax is -1":         func(c *config.Config) { c.RequestsMax = -1 },
		"RequestBytesMax is -1":     func(c *config.Config) { c.RequestBytesMax = -1 },
		"PendingMax is -1":          func(c *config.Config) { c.PendingMax = -1 },
		"SubscribersMax is -1":      func(c *config.Config) { c.SubscribersMax = -1 },
		"PeerBytesMax is -1":        func(c *config.Config) { c.PeerBytesMax = -1 },
		"SnapshotEntries is -1":     func(c *config.Config) { c.SnapshotEntries = -1 },
		"address of member 2: 2000 bytes": func(c *config.Config) {
			c.Members[1].Address = strings.Repeat("x", 2000)
		},
		"CommandBytesMax is 1001, but the transport carries commands of at most 1000 bytes": func(
			c *config.Config,
		) {
			c.CommandBytesMax, c.Transport = 1001, limitedTransport{c.Transport}
		},
		// by default
		"CommandBytesMax is 1048576, but": func(c *config.Config) {
			c.Transport = limitedTransport{c.Transport}
		},
		"1 to 1073741824": func(c *config.Config) {
			c.ElectionTimeout, c.TickInterval = 1<<62, time.Millisecond
		},
	} {
		c := valid
		c.Members = append([]node.Member(nil), valid.Members...)
		change(&c)
		before := c
		if err := c.Validate(); err == nil || !strings.Contains(err.Error(), text) {
			t.Errorf("got %v, want %q in it", err, text)
		}
		if !reflect.DeepEqual(c, before) {
			t.Errorf("%q: Validate has changed the configuration", text)
		}
		if _, err := spawn.RaftActor(actortest.QuietSystem().Root, c, actortest.NewCounter); err == nil {
			t.Errorf("%q: it was spawned all the same", text)
		}
	}
}

// A limitedTransport carries commands of up to 1,000 bytes.
type limitedTransport struct{ node.Transport }

func (limitedTransport) CommandBytesMax() int { return 1000 }

func TestValidateNamesAllFaultsAtOnce(t *testing.T) {
	err := config.Config{
		HeartbeatInterval: time.Minute, PendingMax: -1, CommandBytesMax: -1, PeerBytesMax: -1,
	}.Validate()
	for _, text := range []string{
		"Group", "invalid ID 0", "Store", "Transport", "HeartbeatInterval", "PendingMax", "CommandBytesMax", "PeerBytesMax",
	} {
		if err == nil || !strings.Contains(err.Error(), text) {
			t.Errorf("got %v, want %q in it", err, text)
		}
	}
}

func TestUnlimitedAndNegativeMeanWhatTheySay(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.Configure = func(c *config.Config) { c.SnapshotEntries, c.RetainEntries = 5, -1 }
	f.SpawnFounders()
	f.Elect()
	f.ApplyMany(1, 20)
	if s := f.Status(1); s.SnapshotIndex == 0 || s.FirstIndex != s.SnapshotIndex+1 {
		t.Errorf("got %v, want a snapshot with no entries kept behind it", s)
	}
	f.Configure = func(c *config.Config) { c.SnapshotEntries = node.Unlimited }
	f.Stop(1)
	f.Spawn(1, &actortest.Journal{})
	f.Elect()
	before := f.Status(1).SnapshotIndex
	f.ApplyMany(1, 100)
	if s := f.Status(1); s.SnapshotIndex != before {
		t.Errorf("a snapshot was taken at %d without a request", s.SnapshotIndex)
	}
}

func TestAMachineIsNeeded(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	if _, err := spawn.RaftActor(f.System.Root, f.Config(1), nil); err == nil ||
		!strings.Contains(err.Error(), "newMachine") {
		t.Errorf("got %v", err)
	}
}

func TestAStoreThatCannotBeOpenedIsAnErrorOfSpawn(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	c := f.Config(1)
	c.Store = brokenStore{}
	if _, err := spawn.RaftActor(f.System.Root, c, actortest.NewCounter); !errors.Is(err, actortest.ErrTest) {
		t.Errorf("got %v", err)
	}
	if f.IsThere(1) {
		t.Error("something was started")
	}
}

type brokenStore struct{}

func (brokenStore) Open(string, node.ID) (node.Storage, error) { return nil, actortest.ErrTest }

// The default of the one follows from the other, and is no fault of its own.
func TestAnElectionTimeoutThatIsTooLongIsOneFault(t *testing.T) {
	err := config.Config{
		Group: "g", ID: 1, ElectionTimeout: 1<<63 - 1,
	}.Validate()
	if err == nil || !strings.Contains(err.Error(), "ElectionTicks") || strings.Contains(err.Error(), "DiskStallTimeout") {
		t.Errorf("got %v, want a fault of ElectionTicks, and none of DiskStallTimeout", err)
	}
}
