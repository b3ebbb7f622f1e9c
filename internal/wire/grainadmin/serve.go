package grainadmin

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/raftpb"
)

// A Server serves the requests for the partitions of a process, which it finds by the names of
// their groups. Its methods return after a commit. An error may match [raftpb.ErrNotLeader] or
// [raftpb.ErrUnknown].
type Server interface {
	Inspect(group string, i Inspection) (Report, error)
	Change(group string, c Change) (Report, error)
}

var servers = persystem.NewSlot[atomic.Pointer[Server]](nil)

// SetServer sets the server of an actor system.
func SetServer(system *actor.ActorSystem, s Server) { servers.Of(system).Store(&s) }

var expectations = persystem.NewSlot[atomic.Bool](nil)

// ExpectPartitions records that an actor system has registered durable grains. Their partitions
// open later than the cluster's own group, and raftctl has to wait for them.
func ExpectPartitions(system *actor.ActorSystem) { expectations.Of(system).Store(true) }

// ExpectsPartitions reports whether [ExpectPartitions] was called.
func ExpectsPartitions(system *actor.ActorSystem) bool { return expectations.Of(system).Load() }

// ServeInspection returns the reply to a request.
func ServeInspection(system *actor.ActorSystem, r *raftpb.InspectGrains) proto.Message {
	return reply(serve(system, r.Group, r.Inspection, Server.Inspect))
}

// ServeChange returns the reply to a request.
func ServeChange(system *actor.ActorSystem, r *raftpb.ChangeGrains) proto.Message {
	return reply(serve(system, r.Group, r.Change, Server.Change))
}

// requestBytesMax allows for the longest names, with all characters escaped.
const requestBytesMax = 32 << 10

func serve[R Inspection | Change](
	system *actor.ActorSystem, group string, data []byte,
	method func(Server, string, R) (Report, error),
) ([]byte, error) {
	server := servers.Of(system).Load()
	if server == nil {
		return nil, raftpb.ErrNotLeader
	}
	if len(data) > requestBytesMax {
		return nil, fmt.Errorf("the request has %d bytes, and the limit is %d", len(data),
			requestBytesMax)
	}
	var request R
	if err := json.Unmarshal(data, &request); err != nil {
		return nil, fmt.Errorf("decoding the request: %w", err)
	}
	report, err := method(*server, group, request)
	if err != nil {
		return nil, err
	}
	return json.Marshal(report)
}

func reply(report []byte, err error) proto.Message {
	if err == nil {
		return &raftpb.GrainReport{Report: report}
	}
	rejected := &raftpb.Rejected{
		Code: raftpb.Code_FAILED_PRECONDITION, Outcome: raftpb.Outcome_NOT_APPLIED,
		Detail: strings.ToValidUTF8(err.Error(), "\uFFFD"),
	}
	if errors.Is(err, raftpb.ErrNotLeader) {
		rejected.Code = raftpb.Code_NOT_LEADER
	}
	if errors.Is(err, raftpb.ErrUnknown) {
		rejected.Outcome = raftpb.Outcome_UNKNOWN
	}
	return rejected
}
