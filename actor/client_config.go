package raft

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/actor/internal/session"
	"example.com/raftactor/mailbox"
	"example.com/raftactor/timer"
)

// ClientConfig configures a client. The zero value of a field means its default.
type ClientConfig struct {
	// Members are raft actors of the group. One is enough. With more, the client also finds a
	// leader when the first one has stopped. Required.
	Members []*actor.PID
	// NoSession proposes commands without a session: a command of unknown outcome is not sent
	// again, since it could be applied twice. It may also be applied after later commands.
	NoSession bool
	// Term fences the commands: they are applied before any command of a later leader, or never.
	// Members is one member in the client's actor system. While that does not lead in this term,
	// commands fail with [ErrFenced]. No other member gets them, so they have no session, as with
	// NoSession. Default: no fence.
	Term Term
	// Version is the [Config].Version of this program. Default: that of the member that gets a
	// command.
	Version *uint32
	// InFlightMax limits the proposals in flight, and also the other requests. Further ones wait.
	// Default 4,096, at most 65,535. If it is set, a further command of [Client.Ask] fails at once
	// with [ErrOverloaded].
	InFlightMax int
	// InFlightBytesMax limits the bytes of the commands in flight, and also those of other
	// requests. Further ones wait. A larger one is sent alone. The commands of [Client.Ask] that
	// wait may take as much memory again. Default 64 MiB.
	InFlightBytesMax int
	// Logger gets the client's log records. Default: the actor system's logger.
	Logger hclog.Logger

	// timer is the source of ticks. Nil means one for the whole process.
	timer timer.Source
	// seed of the pauses between attempts. Zero: random.
	seed uint64
	// scheduler runs the client's worker under a test's control. Nil: a goroutine does.
	scheduler *mailbox.Scheduler
}

// Defaults of [ClientConfig].
const (
	inFlightMaxDefault      = 1 << 12
	inFlightBytesMaxDefault = 64 << 20
)

// Validate reports all errors of the configuration, and changes nothing.
func (c ClientConfig) Validate() error {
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
