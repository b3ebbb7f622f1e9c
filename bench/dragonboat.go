package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"strings"
	"sync/atomic"
	"time"

	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/client"
	dconfig "github.com/lni/dragonboat/v4/config"
	dlogger "github.com/lni/dragonboat/v4/logger"
	dchan "github.com/lni/dragonboat/v4/plugin/chan"
	"github.com/lni/dragonboat/v4/plugin/tan"
	"github.com/lni/dragonboat/v4/statemachine"
	"github.com/lni/vfs"
)

// dragonboatContenders are dragonboat with each of its log databases.
func dragonboatContenders() []contender {
	pebble := dragonboatContender("pebble", nil, inProcess, inProcesses, inFailover, inGroups)
	pebble.host = openDragonboatHost
	return []contender{
		// Not tan, which reserves 64 MiB for each file of each shard, here of memory.
		dragonboatContender("mem", nil, inMemory),
		pebble,
		dragonboatContender("tan", tan.Factory, inProcess, inProcesses),
	}
}

func dragonboatContender(name string, logDB dconfig.LogDBFactory, kinds ...kind) contender {
	return contender{
		name: "dragonboat-" + name, kinds: kinds, hasGroups: true,
		start: dragonboatVariant{logDB: logDB}.start,
	}
}

// dragonboatJSON does the work of a value, as etcd-io/raft-json does.
var dragonboatJSON = contender{
	name: "dragonboat-tan-json", kinds: []kind{inProcess, inProcesses}, isVariant: true,
	form: formJSON, start: dragonboatVariant{logDB: tan.Factory, form: formJSON}.start,
}

type dragonboatVariant struct {
	logDB dconfig.LogDBFactory
	form  commandForm
}

const (
	dragonboatTick    = 100 * time.Millisecond
	dragonboatTimeout = 10 * time.Second // of a request
	dragonboatShard   = 1                // the shard that takes the load
)

func (v dragonboatVariant) start(p plan) ([]replica, error) {
	if p.kind == inMemory {
		start := dragonboatStarts.Add(1)
		for i, m := range p.members {
			p.members[i].address = fmt.Sprintf("memory-%d-%d", start, m.number)
		}
	}
	return p.startEach(func(number uint64) (_ replica, err error) {
		r := &dragonboatReplica{number: number, form: v.form}
		newMachine := func(shard, _ uint64) statemachine.IStateMachine {
			if v.form == formJSON {
				return dragonboatJSONMachine{(*dragonboatMachine)(&r.machine)}
			}
			if shard == dragonboatShard {
				return (*dragonboatMachine)(&r.machine)
			}
			return &dragonboatMachine{}
		}
		if r.host, err = startNodeHost(p, number, v.logDB, newMachine); err == nil {
			r.session = r.host.GetNoOPSession(dragonboatShard)
		}
		return r, err
	})
}

// dragonboatStarts makes the names unique that channels are found by.
var dragonboatStarts atomic.Uint64

// A dragonboatReplica is one NodeHost of dragonboat, with a replica of each
// shard.
type dragonboatReplica struct {
	machine
	number  uint64
	form    commandForm
	host    *dragonboat.NodeHost
	session *client.Session
}

// startNodeHost starts one replica of each group.
func startNodeHost(
	p plan, number uint64, logDB dconfig.LogDBFactory,
	newMachine statemachine.CreateStateMachineFunc,
) (*dragonboat.NodeHost, error) {
	// Lower levels have many lines for each shard, which would slow the start.
	for name := range strings.FieldsSeq("config dragonboat logdb pebblekv raft rsm tan transport") {
		dlogger.GetLogger(name).SetLevel(dlogger.ERROR)
	}
	own, expert := p.members[number-1], dragonboatExpertSettings()
	expert.LogDBFactory = logDB
	if p.kind == inMemory {
		own.dir = fmt.Sprint("/replica-", number)
		expert.FS, expert.TransportFactory = vfs.NewMem(), &dragonboatChannels{}
	}
	host, err := dragonboat.NewNodeHost(dconfig.NodeHostConfig{
		NodeHostDir: own.dir, RaftAddress: own.address,
		RTTMillisecond: uint64(dragonboatTick.Milliseconds()), Expert: expert,
	})
	if err != nil {
		return nil, err
	}
	members := map[uint64]dragonboat.Target{}
	for _, m := range p.members {
		members[m.number] = m.address
	}
	for group := range p.groups {
		if err := host.StartReplica(members, false, newMachine, dconfig.Config{
			ShardID: shardOf(group), ReplicaID: number, CheckQuorum: true, PreVote: true,
			HeartbeatRTT: 1, ElectionRTT: 10, Quiesce: p.groups > 1 || p.kind == inGroups,
		}); err != nil {
			host.Close()
			return nil, err
		}
	}
	return host, nil
}

// dragonboatExpertSettings has one shard of the log and of the engine for every four cores. The
// default is 16, for large servers. On a small machine, each of those has its own small syncs.
func dragonboatExpertSettings() dconfig.ExpertConfig {
	expert, shards := dconfig.GetDefaultExpertConfig(), uint64(min(max(runtime.NumCPU()/4, 1), 16))
	expert.LogDB.Shards, expert.Engine.ExecShards = shards, shards
	expert.Engine.CommitShards, expert.Engine.ApplyShards = shards, shards
	return expert
}

func (r *dragonboatReplica) lead(ctx context.Context) error {
	look := time.NewTicker(10 * time.Millisecond)
	defer look.Stop()
	fault := errors.New("there is no leader")
	for nextTransfer := time.Now(); ; {
		leader, _, known, err := r.host.GetLeaderID(dragonboatShard)
		switch {
		case err != nil:
			fault = err
		case known && leader == r.number:
			if fault = r.read(ctx); fault == nil {
				return nil
			}
		case known && time.Now().After(nextTransfer):
			fault = fmt.Errorf("replica %d leads", leader)
			nextTransfer = time.Now().Add(5 * dragonboatTick) // an attempt must not disturb the one before
			if err := r.host.RequestLeaderTransfer(dragonboatShard, r.number); err != nil {
				fault = errors.Join(fault, err)
			}
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("replica %d of dragonboat does not lead: %w: %w", r.number, ctx.Err(), fault)
		case <-look.C:
		}
	}
}

// propose repeats a command that the library has dropped, as a follower does until it has heard of
// its leader.
func (r *dragonboatReplica) propose(ctx context.Context, command []byte) error {
	err := r.proposeOnce(ctx, command)
	for waited := time.Duration(0); errors.Is(err, dragonboat.ErrShardNotReady) &&
		waited < dragonboatTimeout; waited += dragonboatTick {
		time.Sleep(dragonboatTick)
		err = r.proposeOnce(ctx, command)
	}
	return err
}

// proposeOnce does what SyncPropose does, but needs no deadline in ctx. The library has copied the
// command when Propose returns.
func (r *dragonboatReplica) proposeOnce(ctx context.Context, command []byte) (err error) {
	if command, err = r.form.encode(command); err != nil {
		return err
	}
	request, err := r.host.Propose(r.session, command, dragonboatTimeout)
	if err != nil {
		return err
	}
	if err := dragonboatWait(ctx, request); err != nil {
		return err
	}
	request.Release()
	return nil
}

// write takes commands only if this replica leads: a command that the library has passed on to a
// leader that is gone ends with its timeout.
func (r *dragonboatReplica) write(ctx context.Context, command []byte) (uint64, error) {
	leader, term, known, err := r.host.GetLeaderID(dragonboatShard)
	switch {
	case err != nil:
		return 0, err
	case !known || leader != r.number:
		return 0, errFollows
	}
	return term, r.proposeOnce(ctx, command)
}

// read does what SyncRead does, but needs no deadline in ctx.
func (r *dragonboatReplica) read(ctx context.Context) error {
	request, err := r.host.ReadIndex(dragonboatShard, dragonboatTimeout)
	if err != nil {
		return err
	}
	if err := dragonboatWait(ctx, request); err != nil {
		return err
	}
	_, err = r.host.ReadLocalNode(request, nil)
	request.Release()
	return err
}

// dragonboatWait waits for a request to be carried out.
func dragonboatWait(ctx context.Context, request *dragonboat.RequestState) error {
	select {
	case result := <-request.AppliedC():
		switch {
		case result.Completed():
			return nil
		case result.Timeout():
			return dragonboat.ErrTimeout
		case result.Terminated():
			return dragonboat.ErrShardClosed
		case result.Dropped():
			return dragonboat.ErrShardNotReady
		case result.Aborted():
			return dragonboat.ErrAborted
		}
		return dragonboat.ErrRejected
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (r *dragonboatReplica) stop() error {
	r.host.Close()
	return nil
}

// dragonboatChannels is dragonboat's transport of channels, which checks no
// addresses itself.
type dragonboatChannels struct{ dchan.ChanTransportFactory }

func (*dragonboatChannels) Validate(address string) bool { return address != "" }

// dragonboatMachine is a machine as dragonboat wants it.
type dragonboatMachine machine

func (m *dragonboatMachine) Update(entry statemachine.Entry) (statemachine.Result, error) {
	(*machine)(m).apply(entry.Cmd)
	return statemachine.Result{}, nil
}

func (m *dragonboatMachine) Lookup(any) (any, error) { return nil, nil }

func (m *dragonboatMachine) SaveSnapshot(to io.Writer, _ statemachine.ISnapshotFileCollection, _ <-chan struct{}) error {
	saved, err := (*machine)(m).save()
	if err == nil {
		_, err = to.Write(saved)
	}
	return err
}

func (m *dragonboatMachine) RecoverFromSnapshot(from io.Reader, _ []statemachine.SnapshotFile, _ <-chan struct{}) error {
	saved, err := io.ReadAll(from)
	if err != nil {
		return err
	}
	return (*machine)(m).restore(saved)
}

func (m *dragonboatMachine) Close() error { return nil }

type dragonboatJSONMachine struct{ *dragonboatMachine }

func (m dragonboatJSONMachine) Update(entry statemachine.Entry) (statemachine.Result, error) {
	(*machine)(m.dragonboatMachine).applyIn(formJSON, entry.Cmd)
	return statemachine.Result{}, nil
}
