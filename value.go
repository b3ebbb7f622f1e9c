package raftactor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/async"
	"example.com/raftactor/internal/host"
	"example.com/raftactor/internal/logging"
	"example.com/raftactor/internal/reenter"
	"example.com/raftactor/persist"
)

// A Value is a replicated value of type S. Commands of type C change it, and have results of type
// R. All methods are safe for concurrent use.
type Value[S, C, R any] struct {
	system *actor.ActorSystem
	name   string // of the group
	id     raft.ID
	pid    *actor.PID
	// contacts are members of the group at the addresses given to Connect or Options.Join.
	contacts []*actor.PID
	client   *raft.Client
	machine  *machine[S, C, R]
	host     *host.Host
	// rejectedBy is the address of a member that expects the former storage of this one, or nil.
	rejectedBy atomic.Pointer[string]
	askTimeout time.Duration
	// isSettling: a goroutine brings this member into the group.
	isSettling atomic.Bool
	idFile     string // empty if the member has no directory, or has not joined
	// running is done when the member in this process fails or is closed. Its cause is the failure.
	running context.Context
	stop    context.CancelCauseFunc
	// process is the raft actor in this process, and stopped is closed when it has stopped.
	process actor.Process
	stopped chan struct{}
	// isClient: there is no member in this process, and pid is one in another.
	isClient bool

	// hasCaughtUp: the member has applied the commands from before its start.
	hasCaughtUp atomic.Bool
	// starts holds commands back while subscriptions look for their first index.
	starts gate
	// reading has the state that an actor sees in AskRead, and subscribers end its subscription.
	reading     reenter.Table[raft.Result]
	subscribers reenter.Table[context.CancelFunc]
}

// Open starts a member of the group called name, with the zero value of S at first. All members
// call apply with the same commands in the same order.
//
// apply must be deterministic: the same state and command always have the same effect and result,
// in every process. It must not use the time, random numbers or the order of a map. An error is a
// result like any other. It does not undo changes, so check the command before you change anything.
//
// S, C and R are protobuf messages, or types that encoding/json restores completely. With
// Options.Codec, they are types that it restores. An encoded command has at most 1 MiB, unless
// Options.Limits allow more.
func Open[S, C, R any](
	system *actor.ActorSystem, name string, o Options, apply func(*S, C) (R, error),
) (*Value[S, C, R], error) {
	members, err := o.members()
	if err := errors.Join(err, checkApply(o.Codec, apply), checkName(system, name)); err != nil {
		return nil, fmt.Errorf("raftactor: opening %q: %w", name, err)
	}
	h, err := o.openHost(system, o.address(members))
	if err != nil {
		return nil, fmt.Errorf("raftactor: opening %q: %w", name, err)
	}
	return spawn(system, name, o, members, h, apply)
}

func checkName(system *actor.ActorSystem, name string) error {
	if slices.Contains(raft.Groups(system), name) {
		return errors.New("this actor system has a group of this name already: close it, or " +
			"choose another name")
	}
	return nil
}

// spawn starts a member, or closes its host.
func spawn[S, C, R any](
	system *actor.ActorSystem, name string, o Options, members []raft.Member, h *host.Host,
	apply func(*S, C) (R, error),
) (_ *Value[S, C, R], err error) {
	v := newValue(system, name, o, h, apply)
	contacts := splitAddresses(o.Join)
	if _, err := os.Stat(filepath.Join(o.Dir, persist.RepairedFile)); err == nil && o.Dir != "" {
		for _, m := range members {
			contacts = append(contacts, m.Address)
		}
		members = nil // the member founds no group, because others may have its data
	}
	if v.contacts = membersAt(name, contacts...); o.Join != "" {
		if o.Dir != "" {
			v.idFile = filepath.Join(o.Dir, name+".member")
		}
		v.id, err = v.join(o)
	}
	events := system.EventStream.Subscribe(func(event any) {
		switch e := event.(type) {
		case *raft.IncarnationRejected:
			if e.Group == name && e.Member == v.id {
				v.rejectedBy.Store(&e.Address)
				go v.settle(o.Learner)
			}
		case *raft.StorageOutdated:
			if e.Group == name && e.Member == v.id {
				go v.settle(o.Learner)
			}
		}
	})
	context.AfterFunc(v.running, func() { system.EventStream.Unsubscribe(events) })
	if err == nil {
		// Events may use them before Spawn returns.
		v.pid = actor.NewPID(async.Address(system), raft.Name(name, v.id))
		v.client = v.newClient(v.pid)
		context.AfterFunc(v.running, v.client.Close) // requests end with those of a failed member
		_, err = raft.Spawn(system.Root, raft.Config{
			Group: name, ID: v.id, Members: members, Store: h.Store, Transport: h.Transport,
			Contacts: contacts, Version: o.Version, Limits: o.Limits, Logger: o.Logger,
			OnFailure: v.stop, OnStopped: v.onStopped,
		}, func() raft.Machine { return v.machine })
		// Another member may have this name later.
		v.process, _ = system.ProcessRegistry.GetLocal(v.pid.Id)
	}
	if err != nil {
		v.stop(nil)
		err = fmt.Errorf("raftactor: opening %q: %w", name, err)
		return nil, errors.Join(err, h.Close(context.Background()))
	}
	if o.Dir == "" && o.Store == nil && o.hasAddress() {
		logger := logging.NewQueue(o.Logger, system)
		defer logger.Flush()
		logger.Warn("this member keeps its data in memory only: set " +
			"Options.Dir, unless the group may lose everything when a majority stops")
	}
	go v.settle(o.Learner)
	return v, nil
}

func newValue[S, C, R any](
	system *actor.ActorSystem, name string, o Options, h *host.Host, apply func(*S, C) (R, error),
) *Value[S, C, R] {
	v := &Value[S, C, R]{
		system: system, name: name, machine: newMachine(o, apply), host: h, id: o.id(),
		askTimeout: cmp.Or(o.Limits.RequestTimeout, 5*time.Second),
	}
	v.running, v.stop = context.WithCancelCause(context.Background())
	v.stopped = make(chan struct{})
	return v
}

// newClient returns a client of at least one member, whose commands have this program's version.
func (v *Value[S, C, R]) newClient(members ...*actor.PID) *raft.Client {
	cfg := raft.ClientConfig{Members: members, Version: &v.machine.version}
	client, _ := raft.NewClientWithConfig(v.system, cfg) // the configuration is valid
	return client
}

// OpenLocal starts a group of several members in one process, for tests and examples. With
// Options.Dir, each member has a directory in it.
func OpenLocal[S, C, R any](
	system *actor.ActorSystem, name string, count int, o Options, apply func(*S, C) (R, error),
) (all []*Value[S, C, R], err error) {
	_, err = o.members()
	if o.hasAddress() || o.ID != 0 {
		err = errors.Join(err, errors.New("a local group has no ID, Founders, Join and addresses"))
	}
	if count < 1 {
		err = errors.Join(err, fmt.Errorf("count is %d, want at least 1", count))
	}
	if err := errors.Join(err, checkApply(o.Codec, apply), checkName(system, name)); err != nil {
		return nil, fmt.Errorf("raftactor: opening %q: %w", name, err)
	}
	var members []raft.Member
	for i := range count {
		members = append(members, raft.Member{ID: raft.ID(i + 1)})
	}
	transport, dir := raft.NewMemoryTransport(), o.Dir
	for _, m := range members {
		if o.ID = uint64(m.ID); dir != "" {
			o.Dir = filepath.Join(dir, strconv.FormatUint(o.ID, 10))
		}
		h, err := o.openHost(system, "")
		if err == nil {
			h.Transport = transport
			var v *Value[S, C, R]
			if v, err = spawn(system, name, o, members, h, apply); err == nil {
				all = append(all, v)
				continue
			}
		}
		for _, v := range all {
			err = errors.Join(err, v.Close(context.Background()))
		}
		return nil, err
	}
	return all, nil
}

// Connect returns a value of a group without a member in this process. members is the address of
// one of its members, or of several, separated by commas. The client finds the others. Read and
// Watch fetch the whole state, of at most 4 MB. Of the options, only TLS, Insecure, Version, Codec,
// Remote and Logger apply, and this process needs no port.
func Connect[S, C, R any](
	system *actor.ActorSystem, name, members string, o Options, apply func(*S, C) (R, error),
) (*Value[S, C, R], error) {
	err := errors.Join(checkApply(o.Codec, apply), checkAddresses(members))
	if o.Dir != "" || o.Store != nil || o.ID != 0 || o.Founders != "" || o.Join != "" ||
		o.Address != "" || o.Listen != "" || o.Learner {
		err = errors.Join(err, errors.New("a value without a member only has the options TLS, "+
			"Insecure, Version, Codec, Remote and Logger"))
	}
	pids := membersAt(name, splitAddresses(members)...)
	var h *host.Host
	if err == nil {
		h, err = o.openClientHost(system)
	}
	if err != nil {
		return nil, fmt.Errorf("raftactor: connecting to %q: %w", name, err)
	}
	v := newValue(system, name, o, h, apply)
	v.pid, v.contacts, v.client, v.isClient = pids[0], pids, v.newClient(pids...), true
	return v, nil
}

// Name returns the name of the group.
func (v *Value[S, C, R]) Name() string { return v.name }

// PID returns the raft actor. It accepts the messages Propose, Query and Subscribe of package raft,
// also from other systems.
func (v *Value[S, C, R]) PID() *actor.PID { return v.pid }

// Propose has all members apply a command, and returns the result. The command is applied at most
// once, however often it has to be sent. An error of the apply function is a [*CommandError]. Any
// other error matches [raft.ErrNotApplied] or [raft.ErrUnknown].
func (v *Value[S, C, R]) Propose(ctx context.Context, command C) (result R, err error) {
	encoded, err := v.encode(command)
	if err != nil {
		return result, fmt.Errorf("raftactor: proposing: %w: %w", raft.ErrNotApplied, err)
	}
	v.starts.wait(ctx)
	reply, err := v.client.Propose(ctx, encoded)
	if err != nil {
		return result, v.explain(err)
	}
	return decodeResult[R](v.machine.codec, reply.Data)
}

// encode encodes a command. A client also checks it, because its member may be older.
func (v *Value[S, C, R]) encode(command C) ([]byte, error) {
	encoded, err := v.machine.codec.Marshal(&command)
	if err == nil && v.isClient {
		_, err = v.machine.CheckCommand(encoded, v.machine.version)
	}
	return encoded, err
}

// CommandError is an error that the apply function has returned. It has only the text of the
// original, and comes with the zero result.
type CommandError struct{ Reason string }

// Error implements error.
func (e *CommandError) Error() string { return e.Reason }

// Is matches an error whose text is that of the original, or a part of it between colons.
func (e *CommandError) Is(target error) bool {
	return strings.Contains(": "+e.Reason+": ", ": "+target.Error()+": ")
}

// Read calls see with the state, which contains all commands that were acknowledged to any client
// before (it is linearizable). see must not change the state, or keep a part that apply changes. It
// holds up further commands on this member, so it must be quick. An error means that see was not
// called.
func (v *Value[S, C, R]) Read(ctx context.Context, see func(*S)) error {
	fetched, err := v.catchUp(ctx)
	if err != nil {
		return err
	}
	return v.show(fetched, see)
}

// catchUp waits until the member in this process has all acknowledged commands, and returns its
// index. Without a member, it fetches the state, too.
func (v *Value[S, C, R]) catchUp(ctx context.Context) (fetched raft.Result, err error) {
	if v.isClient {
		return v.client.Query(ctx, nil)
	}
	if fetched.Index, err = v.client.Ready(ctx, v.pid); err != nil {
		return fetched, v.explain(err)
	}
	v.hasCaughtUp.Store(true)
	return fetched, nil
}

// show calls see with the state after catchUp.
func (v *Value[S, C, R]) show(fetched raft.Result, see func(*S)) error {
	if v.isClient {
		state := new(S)
		err := v.machine.codec.Unmarshal(fetched.Data, state)
		if err == nil {
			see(state)
		}
		return err
	}
	v.machine.mu.RLock()
	defer v.machine.mu.RUnlock()
	see(&v.machine.state)
	return nil
}

// A Change is an element of [Value.Watch].
type Change[S, C, R any] struct {
	// Index is the position in the log. It grows with each command.
	Index uint64
	// State is the state after the command. It is a copy for this loop, and changes with the next
	// element.
	State *S
	// Command is the command, and Result and Err are its result. Command is nil in the first
	// element, and after the loop was too slow, so that the log no longer has the next command.
	Command *C
	Result  R
	Err     error
}

// Watch yields the present state, and then each command with its result, in order. The loop ends
// with an error when ctx is done or the member is closed. Each loop has a copy of the state, and
// applies the commands to it.
func (v *Value[S, C, R]) Watch(ctx context.Context) iter.Seq2[Change[S, C, R], error] {
	return func(yield func(Change[S, C, R], error) bool) {
		for {
			isLeft := false
			fetched, err := v.client.Query(ctx, nil)
			if err == nil {
				isLeft, err = v.watch(ctx, fetched, yield)
			}
			if isLeft {
				return
			}
			if !errors.Is(err, raft.ErrCompacted) {
				yield(Change[S, C, R]{}, err)
				return
			}
		}
	}
}

// watch yields a state and the following commands, and reports whether the loop was left.
func (v *Value[S, C, R]) watch(
	ctx context.Context, fetched raft.Result, yield func(Change[S, C, R], error) bool,
) (isLeft bool, err error) {
	state, index := new(S), fetched.Index
	if err := v.machine.codec.Unmarshal(fetched.Data, state); err != nil {
		return false, err
	}
	if !yield(Change[S, C, R]{Index: uint64(index), State: state}, nil) {
		return true, nil
	}
	for c, err := range v.client.Applied(ctx, index+1) {
		if err != nil {
			return false, err
		}
		change := Change[S, C, R]{Index: uint64(c.Index), State: state, Command: new(C)}
		if err := v.machine.codec.Unmarshal(c.Data, change.Command); err != nil {
			return false, err
		}
		change.Result, change.Err = v.machine.apply(state, *change.Command)
		if !yield(change, nil) {
			return true, nil
		}
	}
	return false, ctx.Err()
}

// Done returns a channel that is closed when the member in this process has failed or has stopped.
func (v *Value[S, C, R]) Done() <-chan struct{} { return v.running.Done() }

// Err returns the reason of the failure after Done, or nil. A member fails when it could otherwise
// have wrong data: apply has panicked, or the disk has failed. Its process should then end, and
// start again. If the program has stopped the member's actor, the reason matches [raft.ErrStopped].
func (v *Value[S, C, R]) Err() error {
	if err := context.Cause(v.running); !errors.Is(err, context.Canceled) {
		return err
	}
	return nil
}

var errActorStopped = fmt.Errorf("raftactor: the member's actor was stopped: %w", raft.ErrStopped)

// onStopped closes a value whose actor was stopped from outside.
func (v *Value[S, C, R]) onStopped() {
	if v.running.Err() == nil {
		v.stop(errors.Join(errActorStopped, v.host.Close(context.Background())))
	}
	close(v.stopped)
}

// explain returns the error of a request, and the failure of the member if that is the reason.
func (v *Value[S, C, R]) explain(err error) error {
	failure := v.Err()
	if failure == nil {
		return err
	}
	outcome := raft.ErrUnknown
	if errors.Is(err, raft.ErrNotApplied) {
		outcome = raft.ErrNotApplied
	}
	return fmt.Errorf("%w: the member has failed: %w", outcome, failure)
}

// Close stops this member. The others continue: if it leads, they elect another leader at once. The
// error is that of ctx, or of the store. If ctx ends first, the member stops in the background.
func (v *Value[S, C, R]) Close(ctx context.Context) error {
	v.stop(nil)
	v.client.Close()
	if v.isClient {
		return v.host.Close(ctx)
	}
	if v.process != nil {
		v.process.Stop(v.pid)
	}
	select {
	case <-v.stopped:
		return v.host.Close(ctx)
	case <-ctx.Done():
		go func() {
			<-v.stopped
			_ = v.host.Close(context.Background())
		}()
		return ctx.Err()
	}
}
