package client

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/mailbox"
	"example.com/raftactor/node"
	"example.com/raftactor/timer"
)

// Config is raft.ClientConfig, which documents the fields, with hooks for tests.
type Config struct {
	Members          []*actor.PID
	NoSession        bool
	Term             node.Term
	Version          *uint32
	InFlightMax      int
	InFlightBytesMax int
	NoPacing         bool
	Logger           hclog.Logger
	// SharedWorkers runs the client's actor on the shared workers of its actor system.
	SharedWorkers bool
	// sibling is the client whose table of members the new client shares, for NewSibling. It may be
	// nil.
	sibling *Client

	// Only tests set the remaining fields.

	// Timer is the source of ticks. Nil means one for the whole process.
	Timer timer.Source
	// Seed seeds the random pauses between attempts. Zero means a random seed.
	Seed uint64
	// Scheduler runs the client's worker under a test's control. If it is nil, a goroutine runs the
	// worker.
	Scheduler *mailbox.Scheduler
}

// Defaults of [Config].
const (
	inFlightMaxDefault      = 1 << 12
	inFlightBytesMaxDefault = 64 << 20
)

// Validate reports all errors of the configuration, and changes nothing.
func (c Config) Validate() error {
	var faults []error
	fault := func(format string, args ...any) {
		faults = append(faults, fmt.Errorf("raft: client config: "+format, args...))
	}
	if len(c.Members) == 0 {
		fault("Members is empty: name a raft actor of the group, as Spawn returns it")
	}
	if err := checkGroup(c.Members); err != nil {
		fault("Members: %w", err)
	}
	if slices.Contains(c.Members, nil) {
		fault("Members has a nil PID")
	}
	if c.Term != 0 && len(c.Members) > 1 {
		fault("Term is set, and Members has %d members: name only the leader", len(c.Members))
	}
	if c.InFlightMax < 0 || c.InFlightMax >= session.SequencesMax {
		fault("InFlightMax is %d, want 0 (default) to %d", c.InFlightMax, session.SequencesMax-1)
	}
	if c.InFlightBytesMax < 0 {
		fault("InFlightBytesMax is %d, want 0 (default) or more", c.InFlightBytesMax)
	}
	return errors.Join(faults...)
}

// checkGroup returns an error if raft actors belong to several groups: a client would write to any
// of them.
func checkGroup(members []*actor.PID) error {
	group := ""
	for _, pid := range members {
		name, ok := strings.CutPrefix(pid.GetId(), "raft/")
		if !ok {
			continue
		}
		name, _, _ = strings.Cut(name, "/")
		if group != "" && name != group {
			return fmt.Errorf("groups %q and %q: make a client for each group", group, name)
		}
		group = name
	}
	return nil
}
