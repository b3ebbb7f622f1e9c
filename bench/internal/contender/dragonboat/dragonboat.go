package dragonboat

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

	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/tally"
	"example.com/raftactor/bench/internal/workload"
)

// Contenders are dragonboat with each of its log databases.
func Contenders() []contender.Contender {
	pebble := newContender("pebble", nil, workload.InProcess, workload.InProcesses,
		workload.InFailover, workload.InGroups)
	pebble.Host = openHost
	return []contender.Contender{
		// Not tan, which reserves 64 MiB for each file of each shard, here of memory.
		newContender("mem", nil, workload.InMemory),
		pebble,
		newContender("tan", tan.Factory, workload.InProcess, workload.InProcesses),
	}
}

func newContender(
	name string, logDB dconfig.LogDBFactory, kinds ...workload.Kind,
) contender.Contender {
	return contender.Contender{
		Name: "dragonboat-" + name, Kinds: kinds, HasGroups: true,
		Start: variant{logDB: logDB}.start,
	}
}

// JSON does the work of a value, as etcd-io/raft-json does.
var JSON = contender.Contender{
	Name: "dragonboat-tan-json", Kinds: []workload.Kind{workload.InProcess, workload.InProcesses},
	IsVariant: true,
	Form:      tally.FormJSON, Start: variant{logDB: tan.Factory, form: tally.FormJSON}.start,
}

// Follower takes the commands of JSON at a follower.
var Follower = contender.Follower("dragonboat-tan", JSON.Start)

type variant struct {
	logDB dconfig.LogDBFactory
	form  tally.Form
}

const (
	tick           = 100 * time.Millisecond
	requestTimeout = 10 * time.Second // of a request
	loadShard      = 1                // the shard that takes the load
)

func (v variant) start(p contender.Plan) ([]contender.Replica, error) {
	if p.Kind == workload.InMemory {
		start := starts.Add(1)
		for i, m := range p.Members {
			p.Members[i].Address = fmt.Sprintf("memory-%d-%d", start, m.Number)
		}
	}
	return p.StartEach(func(number uint64) (_ contender.Replica, err error) {
		r := &replica{number: number, form: v.form}
		newMachine := func(shard, _ uint64) statemachine.IStateMachine {
			if v.form == tally.FormJSON {
				return jsonMachine{(*machine)(&r.Machine)}
			}
			if shard == loadShard {
				return (*machine)(&r.Machine)
			}
			return &machine{}
		}
		if r.host, err = startNodeHost(p, number, v.logDB, newMachine); err == nil {
			r.session = r.host.GetNoOPSession(loadShard)
		}
		return r, err
	})
}

// starts makes the names unique that channels are found by.
var starts atomic.Uint64

// A replica is one NodeHost of dragonboat, with a replica of each
// shard.
type replica struct {
	tally.Machine
	number  uint64
	form    tally.Form
	host    *dragonboat.NodeHost
	session *client.Session
}

// startNodeHost starts one replica of each group.
func startNodeHost(
	p contender.Plan, number uint64, logDB dconfig.LogDBFactory,
	newMachine statemachine.CreateStateMachineFunc,
) (*dragonboat.NodeHost, error) {
	// Lower levels have many lines for each shard, which would slow the start.
	for name := range strings.FieldsSeq("config dragonboat logdb pebblekv raft rsm tan transport") {
		dlogger.GetLogger(name).SetLevel(dlogger.ERROR)
	}
	own, expert := p.Members[number-1], expertSettings()
	expert.LogDBFactory = logDB
	if p.Kind == workload.InMemory {
		own.Dir = fmt.Sprint("/replica-", number)
		expert.FS, expert.TransportFactory = vfs.NewMem(), &channels{}
	}
	host, err := dragonboat.NewNodeHost(dconfig.NodeHostConfig{
		NodeHostDir: own.Dir, RaftAddress: own.Address,
		RTTMillisecond: uint64(tick.Milliseconds()), Expert: expert,
	})
	if err != nil {
		return nil, err
	}
	members := map[uint64]dragonboat.Target{}
	for _, m := range p.Members {
		members[m.Number] = m.Address
	}
	for group := range p.Groups {
		if err := host.StartReplica(members, false, newMachine, dconfig.Config{
			ShardID: shardOf(group), ReplicaID: number, CheckQuorum: true, PreVote: true,
			HeartbeatRTT: 1, ElectionRTT: 10, Quiesce: p.Groups > 1 || p.Kind == workload.InGroups,
		}); err != nil {
			host.Close()
			return nil, err
		}
	}
	return host, nil
}

// expertSettings has one shard of the log and of the engine for every four cores. The
// default is 16, for large servers. On a small machine, each of those has its own small syncs.
func expertSettings() dconfig.ExpertConfig {
	expert, shards := dconfig.GetDefaultExpertConfig(), uint64(min(max(runtime.NumCPU()/4, 1), 16))
	expert.LogDB.Shards, expert.Engine.ExecShards = shards, shards
	expert.Engine.CommitShards, expert.Engine.ApplyShards = shards, shards
	return expert
}

func (r *replica) Lead(ctx context.Context) error {
	look := time.NewTicker(10 * time.Millisecond)
	defer look.Stop()
	fault := errors.New("there is no leader")
	for nextTransfer := time.Now(); ; {
		leader, _, known, err := r.host.GetLeaderID(loadShard)
		switch {
		case err != nil:
			fault = err
		case known && leader == r.number:
			if fault = r.Read(ctx); fault == nil {
				return nil
			}
		case known && time.Now().After(nextTransfer):
			fault = fmt.Errorf("replica %d leads", leader)
			nextTransfer = time.Now().Add(5 * tick) // an attempt must not disturb the one before
			if err := r.host.RequestLeaderTransfer(loadShard, r.number); err != nil {
				fault = errors.Join(fault, err)
			}
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("replica %d of dragonboat does not lead: %w: %w", r.number,
				ctx.Err(), fault)
		case <-look.C:
		}
	}
}

// Propose repeats a command that the library has dropped, as a follower does until it has heard of
// its leader.
func (r *replica) Propose(ctx context.Context, command []byte) error {
	err := r.proposeOnce(ctx, command)
	for waited := time.Duration(0); errors.Is(err, dragonboat.ErrShardNotReady) &&
		waited < requestTimeout; waited += tick {
		time.Sleep(tick)
		err = r.proposeOnce(ctx, command)
	}
	return err
}

// proposeOnce does what SyncPropose does, but needs no deadline in ctx. The library has copied the
// command when Propose returns.
func (r *replica) proposeOnce(ctx context.Context, command []byte) (err error) {
	if command, err = r.form.Encode(command); err != nil {
		return err
	}
	request, err := r.host.Propose(r.session, command, requestTimeout)
	if err != nil {
		return err
	}
	if err := await(ctx, request); err != nil {
		return err
	}
	request.Release()
	return nil
}

// Write takes commands only if this replica leads: a command that the library has passed on to a
// leader that is gone ends with its timeout.
func (r *replica) Write(ctx context.Context, command []byte) (uint64, error) {
	leader, term, known, err := r.host.GetLeaderID(loadShard)
	switch {
	case err != nil:
		return 0, err
	case !known || leader != r.number:
		return 0, contender.ErrFollows
	}
	return term, r.proposeOnce(ctx, command)
}

// Read does what SyncRead does, but needs no deadline in ctx.
func (r *replica) Read(ctx context.Context) error {
	request, err := r.host.ReadIndex(loadShard, requestTimeout)
	if err != nil {
		return err
	}
	if err := await(ctx, request); err != nil {
		return err
	}
	_, err = r.host.ReadLocalNode(request, nil)
	request.Release()
	return err
}

// await waits for a request to be carried out.
func await(ctx context.Context, request *dragonboat.RequestState) error {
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

func (r *replica) Stop() error {
	r.host.Close()
	return nil
}

// channels is dragonboat's transport of channels, which checks no
// addresses itself.
type channels struct{ dchan.ChanTransportFactory }

func (*channels) Validate(address string) bool { return address != "" }

// machine is a machine as dragonboat wants it.
type machine tally.Machine

func (m *machine) Update(entry statemachine.Entry) (statemachine.Result, error) {
	(*tally.Machine)(m).Record(entry.Cmd)
	return statemachine.Result{}, nil
}

func (m *machine) Lookup(any) (any, error) { return nil, nil }

func (m *machine) SaveSnapshot(
	to io.Writer, _ statemachine.ISnapshotFileCollection, _ <-chan struct{},
) error {
	saved, err := (*tally.Machine)(m).Save()
	if err == nil {
		_, err = to.Write(saved)
	}
	return err
}

func (m *machine) RecoverFromSnapshot(
	from io.Reader, _ []statemachine.SnapshotFile, _ <-chan struct{},
) error {
	saved, err := io.ReadAll(from)
	if err != nil {
		return err
	}
	return (*tally.Machine)(m).Load(saved)
}

func (m *machine) Close() error { return nil }

type jsonMachine struct{ *machine }

func (m jsonMachine) Update(entry statemachine.Entry) (statemachine.Result, error) {
	(*tally.Machine)(m.machine).RecordIn(tally.FormJSON, entry.Cmd)
	return statemachine.Result{}, nil
}
