package routing

import (
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A fixture is a client that has proposed, in fake time. The test is its worker, and answers the
// status requests for all other actor systems.
type fixture struct {
	*Router
	start time.Time
	posts chan func()

	mu sync.Mutex
	// askers lists the senders of the open requests, by the address that they have asked. Guarded
	// by mu.
	askers map[string][]*actor.PID
}

func withRouter(t *testing.T, given []*actor.PID, test func(*testing.T, *fixture)) {
	synctest.Test(t, func(t *testing.T) {
		system := actor.NewActorSystem(actor.WithLoggerFactory(
			func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) }))
		defer system.Shutdown()
		f := &fixture{
			start: time.Now(), posts: make(chan func(), 100), askers: map[string][]*actor.PID{},
		}
		system.ProcessRegistry.RegisterAddressResolver(func(pid *actor.PID) (actor.Process, bool) {
			return delivery.Callback(func(_ any, sender *actor.PID) {
				f.mu.Lock()
				defer f.mu.Unlock()
				f.askers[pid.Address] = append(f.askers[pid.Address], sender)
			}), true
		})
		f.Router = NewRouter(NewTable(system, given), f, given[0], true)
		defer f.EndContact()
		test(t, f)
	})
}

func (f *fixture) Post(call func())         { f.posts <- call }
func (f *fixture) Now() int64               { return int64(time.Since(f.start) / Tick) }
func (*fixture) HasProposed() bool          { return true }
func (*fixture) OnStatus(*raftpb.Status)    {}
func (*fixture) RepeatStuckCommands(*Route) {}
func (*fixture) RepeatLateReads(*Route)     {}

// pass does the worker's work for some time.
func (f *fixture) pass(d time.Duration) {
	for end := time.After(d); ; {
		select {
		case call := <-f.posts:
			call()
		case <-end:
			return
		}
	}
}

// answer replies to the open requests at an address, and returns their number.
func (f *fixture) answer(address string, reply any) int {
	askers := f.takeAskers(address)
	for _, asker := range askers {
		delivery.Post(f.system, asker, reply)
	}
	f.pass(time.Millisecond)
	return len(askers)
}

// takeAskers loses the open requests at an address, and returns their senders.
func (f *fixture) takeAskers(address string) []*actor.PID {
	f.pass(time.Millisecond)
	synctest.Wait()
	f.mu.Lock()
	defer f.mu.Unlock()
	defer delete(f.askers, address)
	return f.askers[address]
}

// hosts are the addresses that the members advertise, by ID.
var hosts = []string{1: "a:1", 2: "b:1", 3: "c:1", 4: "d:1"}

func memberAt(address string, id node.ID) *actor.PID {
	return actor.NewPID(address, actorname.MemberName("g", id))
}

func members(ids ...node.ID) (all []*actor.PID) {
	for _, id := range ids {
		all = append(all, memberAt(hosts[id], id))
	}
	return all
}

// statusOf returns the status of a member of the group 5, which knows no leader.
func statusOf(from uint64, voters ...uint64) *raftpb.Status {
	s := &raftpb.Status{Group: "g", GroupId: 5, Id: from, Address: hosts[from], CommitIndex: 10}
	for _, id := range voters {
		s.Members = append(s.Members, &raftpb.MemberInfo{Id: id, Address: hosts[id], Voter: true})
	}
	return s
}

func addressesOf(members []*actor.PID) (addresses []string) {
	for _, m := range members {
		addresses = append(addresses, m.Address)
	}
	return addresses
}
