package etcd

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/fileutil"
	"go.etcd.io/etcd/server/v3/etcdserver/api/snap"
	"go.etcd.io/etcd/server/v3/storage"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/intake"
	"example.com/raftactor/bench/internal/tally"
	"example.com/raftactor/bench/internal/workload"
	"example.com/raftactor/internal/platform/retry"
)

// plain writes its log synchronously, as the etcd server does.
var plain = contender.Contender{
	Name: "etcd-io/raft",
	Kinds: []workload.Kind{
		workload.InMemory, workload.InProcess, workload.InProcesses,
		workload.InFailover,
	},
	Start: variant{}.start, HasGroups: true,
}

// Contenders returns the variants without deadlines, in the order of the table.
func Contenders() []contender.Contender {
	return append([]contender.Contender{
		plain, async,
		contender.Follower(plain.Name, variant{form: tally.FormJSON, forwards: true}.start),
		contender.Follower(async.Name,
			variant{isAsync: true, form: tally.FormJSON, forwards: true}.start),
	}, decodingContenders()...)
}

// Deadlines returns the variants that give each call a timeout.
func Deadlines() []contender.Contender {
	return []contender.Contender{
		contender.WithDeadlines(plain.Name, variant{form: tally.FormJSON}.start),
		contender.WithDeadlines(async.Name, variant{isAsync: true, form: tally.FormJSON}.start),
	}
}

// decodingContenders do the work of a value, with each form of its commands.
func decodingContenders() (all []contender.Contender) {
	for _, form := range []tally.Form{tally.FormJSON, tally.FormNested, tally.FormProtobuf} {
		for _, base := range []contender.Contender{plain, async} {
			c := contender.Contender{
				Name: base.Name + "-" + string(form), Kinds: contender.AnyLayout, IsVariant: true,
				Form: form,
			}
			v := variant{isAsync: base.Name == async.Name, form: form}
			if v.isAsync {
				c.Kinds = async.Kinds
			}
			c.Start = v.start
			all = append(all, c)
		}
	}
	return all
}

// An variant has the choices of the driver.
type variant struct {
	isAsync, forwards bool
	form              tally.Form
}

// As the etcd server has them.
const (
	tick          = 100 * time.Millisecond
	electionTicks = 10
	sizePerMsg    = 1 << 20
	inflightMsgs  = 512
	snapshotEvery = 100_000
	catchUp       = 5_000
	walFilesMax   = 5
)

func (v variant) start(p contender.Plan) ([]contender.Replica, error) {
	var first []contender.Replica
	var others []*node
	for g := range p.Groups {
		nodes, err := v.startGroup(p)
		if err != nil {
			for _, n := range others {
				err = errors.Join(err, n.Stop())
			}
			return nil, err
		}
		for _, n := range nodes {
			if g == 0 {
				first = append(first, n)
			} else {
				others = append(others, n)
			}
		}
	}
	if len(others) > 0 {
		first[0].(*node).idle = others
	}
	return first, nil
}

func (v variant) startGroup(p contender.Plan) ([]*node, error) {
	var nodes []*node
	peers := memoryTransport{}
	for _, number := range p.Here {
		n, err := newNode(p, v, number)
		if err == nil {
			nodes = append(nodes, n)
			if n.disk == nil {
				peers[number], n.transport = n, peers
			} else {
				n.transport, err = newTCPTransport(n, p.Members)
			}
		}
		if err != nil {
			for _, n := range nodes {
				err = errors.Join(err, n.Stop())
			}
			return nil, err
		}
	}
	for _, n := range nodes {
		n.running.Go(n.run)
		n.running.Go(n.applyAll)
		if v.isAsync {
			n.running.Go(n.saveAll)
		}
	}
	return nodes, nil
}

// An transport takes messages without waiting, and may lose them.
type transport interface {
	send(messages []*raftpb.Message)
	close()
}

// An node is one replica: a RawNode, and the goroutine that owns it.
type node struct {
	tally.Machine
	variant
	number    uint64
	transport transport
	storage   *raft.MemoryStorage
	disk      storage.Storage // nil in memory
	idle      []*node         // those of other groups, which this one stops with itself

	wake            chan struct{} // has a token after something came into one of the next three
	commands, reads *intake.Queue
	inbox           inbox
	wanted          atomic.Bool // this node is to lead
	leading         atomic.Bool
	term            atomic.Uint64

	stopping chan struct{}
	running  sync.WaitGroup
	toApply  chan applyJob
	toSave   chan raft.Ready // with asynchronous writes; Messages are sent after the sync
	unsaved  []*raftpb.Entry // a buffer of saveLog

	// All below belong to run.
	raw          *raft.RawNode
	next         uint64 // the id of the next proposal
	spareCommand []*intake.Request
	spareReads   []*intake.Request
	reading      *readRound // the round under way
	readDue      *readRound // a round whose index has not been handed to the applier
	handed       uint64     // the index up to which entries were
	pending      pending
}

// An readRound is some reads that one round serves.
type readRound struct {
	id       uint64
	index    uint64
	requests []*intake.Request
}

// An applyJob is work for the applier, in this order.
type applyJob struct {
	snapshot *raftpb.Snapshot
	entries  []*raftpb.Entry
	reads    []*intake.Request
}

// newNode makes a node whose group begins with a snapshot that has nothing
// in it but the members.
func newNode(p contender.Plan, v variant, number uint64) (*node, error) {
	n := &node{
		number: number, storage: raft.NewMemoryStorage(), wake: make(chan struct{}, 1),
		commands: intake.New(), reads: intake.New(),
		stopping: make(chan struct{}), toApply: make(chan applyJob, 1024), next: 1,
		variant: v, toSave: make(chan raft.Ready, 1024),
	}
	n.commands.Wake, n.reads.Wake, n.inbox.wake = n.wake, n.wake, n.wake
	voters := &raftpb.ConfState{}
	for _, m := range p.Members {
		voters.Voters = append(voters.Voters, m.Number)
	}
	founding := &raftpb.Snapshot{Metadata: &raftpb.SnapshotMetadata{
		ConfState: voters, Index: proto.Uint64(1), Term: proto.Uint64(1),
	}}
	err := n.storage.ApplySnapshot(founding)
	if err == nil && p.Kind != workload.InMemory {
		err = n.openDisk(p.Members[number-1].Dir, founding)
	}
	if err != nil {
		return nil, err
	}
	n.handed = 1
	logger := &raft.DefaultLogger{Logger: log.New(p.Log, "etcd ", log.Lmicroseconds)}
	n.raw, err = raft.NewRawNode(&raft.Config{
		ID: number, ElectionTick: electionTicks, HeartbeatTick: 1, Storage: n.storage, Applied: 1,
		MaxSizePerMsg: sizePerMsg, MaxInflightMsgs: inflightMsgs, CheckQuorum: true, PreVote: true,
		AsyncStorageWrites:        v.isAsync,
		DisableProposalForwarding: !v.forwards,
		Logger:                    logger,
	})
	return n, err
}

// openDisk makes a write-ahead log and a place for snapshots.
func (n *node) openDisk(dir string, founding *raftpb.Snapshot) error {
	logs, snapshots := filepath.Join(dir, "wal"), filepath.Join(dir, "snap")
	if err := os.Mkdir(snapshots, 0o700); err != nil {
		return err
	}
	w, err := wal.Create(zap.NewNop(), logs, nil)
	if err != nil {
		return err
	}
	n.disk = storage.NewStorage(zap.NewNop(), w, snap.New(zap.NewNop(), snapshots))
	if err := n.disk.SaveSnap(founding); err != nil {
		return errors.Join(err, n.disk.Close())
	}
	// As the server does, but sooner: the disk of a benchmark is small.
	n.running.Go(func() {
		done, _ := fileutil.PurgeFileWithDoneNotify(zap.NewNop(), logs, "wal", walFilesMax,
			time.Second, n.stopping)
		<-done
	})
	return nil
}

// Lead campaigns, or has leadership transferred, until it is here.
func (n *node) Lead(ctx context.Context) error {
	for !n.leading.Load() {
		if ctx.Err() != nil {
			return fmt.Errorf("replica %d does not lead: %w", n.number, ctx.Err())
		}
		n.wanted.Store(true)
		n.commands.Rouse()
		retry.Sleep(ctx, 50*time.Millisecond)
	}
	return nil
}

func (n *node) Propose(ctx context.Context, command []byte) error {
	encoded, err := n.form.Encode(command)
	if err != nil {
		return err
	}
	return n.commands.Put(ctx, encoded)
}

func (n *node) applyCommand(command []byte) { n.RecordIn(n.form, command) }

func (n *node) Write(ctx context.Context, command []byte) (uint64, error) {
	err := n.Propose(ctx, command)
	return n.term.Load(), err
}

func (n *node) Read(ctx context.Context) error { return n.reads.Put(ctx, nil) }

func (n *node) Stop() error {
	close(n.stopping)
	n.commands.Close()
	n.reads.Close()
	if n.transport != nil {
		n.transport.close()
	}
	n.running.Wait()
	var faults []error
	if n.disk != nil {
		faults = append(faults, n.disk.Close())
	}
	for _, other := range n.idle {
		faults = append(faults, other.Stop())
	}
	return errors.Join(faults...)
}
