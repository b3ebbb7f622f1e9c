package member

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/internal/resources"
	"example.com/raftactor/internal/wire/grainadmin"
	"example.com/raftactor/raftpb"
)

// An agent answers the requests to a whole actor system, each on a goroutine of its own. It lives
// as long as the system, because it also answers for groups that are deleted. The transport has
// already authorized senders in other systems.
type agent struct {
	system   *actor.ActorSystem
	shared   *systemState
	inflight atomic.Int64
}

// agentInflightMax limits the requests that an agent handles at a time.
const agentInflightMax = 1024

func (a *agent) receive(request any, sender *actor.PID) {
	if sender == nil {
		return
	}
	reply := func(message proto.Message) { delivery.Post(a.system, sender, message) }
	if a.inflight.Add(1) > agentInflightMax {
		a.inflight.Add(-1)
		delivery.Send(a.system, sender, rejected(raftpb.Code_OVERLOADED, "too many requests wait"))
		return
	}
	go func() {
		defer a.inflight.Add(-1)
		switch r := request.(type) {
		case *raftpb.ListGroups:
			reply(a.list(r))
		case *raftpb.DrainProcess:
			reply(a.drain(r))
		case *raftpb.GetDeletion:
			tombstones := resources.Tombstones(a.system, r.Group)
			reply(&raftpb.Deletion{Deleted: isDeleted(tombstones, r.GroupId, r.Incarnation)})
		case *raftpb.GetFailedMembers:
			reply(a.failedMembers(r))
		case *raftpb.GetFounders:
			reply(a.founders(r))
		case *raftpb.DeleteMember:
			a.delete(r, reply)
		case *raftpb.InspectGrains:
			reply(grainadmin.ServeInspection(a.system, r))
		case *raftpb.ChangeGrains:
			reply(grainadmin.ServeChange(a.system, r))
		default:
			reply(rejected(raftpb.Code_INVALID, "a %T is no request to a system", request))
		}
	}()
}

func (a *agent) failedMembers(r *raftpb.GetFailedMembers) *raftpb.FailedMembers {
	reply := &raftpb.FailedMembers{}
	for _, m := range a.shared.membersOf(r.Group) {
		if f := m.Failure(); f != nil {
			reply.Members = append(reply.Members, f.Last)
		}
	}
	return reply
}

func (a *agent) founders(r *raftpb.GetFounders) *raftpb.Founders {
	reply := &raftpb.Founders{Addresses: map[uint64]string{}}
	_, reply.Importing = a.shared.imports.Load(r.Group)
	for _, m := range a.shared.membersOf(r.Group) {
		if m.phase() == phaseRunning && m.ownStatus().GetGroupId() == r.GroupId {
			for _, founder := range m.storedFounders {
				reply.Addresses[uint64(founder.ID)] = founder.Address
			}
		}
	}
	return reply
}

func (a *agent) drain(r *raftpb.DrainProcess) proto.Message {
	if r.Resume {
		a.shared.resume()
		return &raftpb.ProcessDrained{}
	}
	timeout := time.Duration(min(r.TimeoutMs, time.Hour.Milliseconds())) * time.Millisecond
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	if err := a.shared.drain(ctx); err != nil {
		return failed(err)
	}
	return &raftpb.ProcessDrained{StartObstacle: a.startObstacle()}
}

// startObstacle returns the reason why this process would fail to restart, or "". It checks the
// certificate files, which a script may just have replaced, and that the stores are writable.
// Members share both, so it checks each only once.
func (a *agent) startObstacle() string {
	hasCheckedTLS, checkedDirs := false, map[string]bool{}
	for _, m := range a.shared.running() {
		var err error
		if t := m.resources.TransportHooks.Network; t != nil && !hasCheckedTLS {
			err, hasCheckedTLS = t.CheckRestart(), true
		}
		if dir := m.resources.Dir(); err == nil && !checkedDirs[dir] {
			err, checkedDirs[dir] = m.resources.CheckWritable(), true
		}
		if err != nil {
			return strings.ToValidUTF8(err.Error(), "\uFFFD")
		}
	}
	return ""
}

// delete handles DeleteMember. It replies before the member is closed, because closing the system's
// last member also closes the connections.
func (a *agent) delete(r *raftpb.DeleteMember, reply func(proto.Message)) {
	m, status := a.find(r.Group, r.Incarnation)
	if m == nil {
		reply(rejected(raftpb.Code_NOT_LEADER, "no such member of group %q is running", r.Group))
		return
	}
	if err := m.resources.CheckErase(); err != nil {
		reply(rejected(raftpb.Code_FAILED_PRECONDITION, "%v", err))
		return
	}
	if r.OnlyIfAlone && len(status.Members) > 1 {
		reply(rejected(raftpb.Code_CHANGE_IN_PROGRESS, "group %q has other members", r.Group))
		return
	}
	if r.DryRun {
		if err := m.resources.TryBury(r.Group); err != nil {
			reply(rejected(raftpb.Code_FAILED_PRECONDITION, "%v", err))
		} else {
			reply(&raftpb.MemberDeleted{})
		}
		return
	}
	m.endAsDeleted(func(err error) {
		if err != nil {
			reply(failed(err))
		} else {
			reply(&raftpb.MemberDeleted{})
		}
	})
}

// find returns the member with the given incarnation and its status, or nil. The member may have
// failed, or be in the middle of its deletion.
func (a *agent) find(name string, incarnation uint64) (*Member, *raftpb.Status) {
	for _, m := range a.shared.membersOf(name) {
		s := m.currentStatus()
		if s == nil && m.hasHalted() && m.isBeingDeleted() {
			s = m.last.Status
		}
		if s != nil && s.Incarnation == incarnation && m.phase() != phaseStarting {
			return m, s
		}
	}
	return nil, nil
}

func rejected(code raftpb.Code, format string, args ...any) *raftpb.Rejected {
	return &raftpb.Rejected{
		Code: code, Outcome: raftpb.Outcome_NOT_APPLIED,
		Detail: strings.ToValidUTF8(fmt.Sprintf(format, args...), "\uFFFD"),
	}
}

// failed returns the rejection for a request that may have partly taken effect.
func failed(err error) *raftpb.Rejected {
	r := rejected(raftpb.Code_FAILED_PRECONDITION, "%v", err)
	r.Outcome = raftpb.Outcome_UNKNOWN
	return r
}
