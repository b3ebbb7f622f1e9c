package hashicorp

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	hraft "github.com/hashicorp/raft"

	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/tally"
	"example.com/raftactor/bench/internal/workload"
)

// A replica is one server of hashicorp/raft.
type replica struct {
	tally.Machine
	form    tally.Form
	number  uint64
	raft    *hraft.Raft
	store   storage
	leads   chan bool      // the library tells here whether this server leads
	watched sync.WaitGroup // the goroutine of watch

	readyMu sync.Mutex // held for the barrier of readyTerm
	// the newest term in which all that was acknowledged before is applied here
	readyTerm atomic.Uint64
}

func startReplica(
	p contender.Plan, number uint64, v variant, transport hraft.Transport, logger hclog.Logger,
) (*replica, error) {
	log, err := v.store.open(p.Members[number-1].Dir, cacheSize(v.entriesMax), logger)
	if err != nil {
		return nil, err
	}
	r := &replica{form: v.form, number: number, store: log, leads: make(chan bool, 16)}
	config := hraft.DefaultConfig()
	config.LocalID = serverID(number)
	config.MaxAppendEntries = v.entriesMax
	config.BatchApplyCh = true
	config.NoLegacyTelemetry = true
	config.NotifyCh = r.leads
	config.Logger = logger.With("replica", number)
	if number == leaderNumber {
		err = hraft.BootstrapCluster(config, log.entries, log.stable, log.snapshots, transport,
			configuration(p))
	}
	if err == nil {
		m := NewMachine(&r.Machine, v.form)
		r.raft, err = hraft.NewRaft(config, m, log.entries, log.stable, log.snapshots, transport)
	}
	if err != nil {
		return nil, errors.Join(err, log.close())
	}
	r.watched.Go(func() {
		if p.Kind == workload.InFailover {
			for range r.leads { // any server may lead
			}
			return
		}
		r.watch(serverAddress(p, leaderNumber), config.Logger)
	})
	return r, nil
}

// watch hands leadership over if the wrong replica has got it. It ends when
// leads is closed.
func (r *replica) watch(leader hraft.ServerAddress, logger hclog.Logger) {
	for range r.leads {
		for r.number != leaderNumber && r.raft.State() == hraft.Leader {
			err := r.raft.LeadershipTransferToServer(serverID(leaderNumber), leader).Error()
			if err == nil {
				break
			}
			logger.Warn("leadership not handed over", "error", err)
			time.Sleep(pollPause)
		}
	}
}

func (r *replica) Lead(ctx context.Context) error {
	if r.number != leaderNumber {
		return fmt.Errorf("replica %d of hashicorp/raft was asked to lead: only replica %d can be",
			r.number, leaderNumber)
	}
	// A shorter timeout makes a follower without a leader campaign at once.
	usual := r.raft.ReloadableConfig()
	shorter := usual
	shorter.HeartbeatTimeout--
	if err := errors.Join(r.raft.ReloadConfig(shorter), r.raft.ReloadConfig(usual)); err != nil {
		return err
	}
	look := time.NewTicker(pollPause)
	defer look.Stop()
	for {
		if r.raft.State() == hraft.Leader && r.ready() == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("replica %d of hashicorp/raft does not lead, it is %v: %w", r.number,
				r.raft.State(), ctx.Err())
		case <-look.C:
		}
	}
}

// Propose waits for as long as the library does: it answers all that is under
// way when its server stops leading or stops.
func (r *replica) Propose(ctx context.Context, command []byte) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if r.form == tally.FormBytes { // the library keeps it for as long as the entry is in its store
		command = bytes.Clone(command)
	}
	command, err := r.form.Encode(command)
	if err != nil {
		return err
	}
	return r.raft.Apply(command, 0).Error()
}

func (r *replica) Write(ctx context.Context, command []byte) (uint64, error) {
	err := r.Propose(ctx, command)
	return r.raft.CurrentTerm(), err
}

// Read is linearizable: this server led after the read began, and what was
// acknowledged before is applied here, by this leader before it answered, or
// before ready returned.
func (r *replica) Read(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if err := r.raft.VerifyLeader().Error(); err != nil {
		return err
	}
	return r.ready()
}

// ready waits, once in a term of this leader, until what earlier leaders have
// acknowledged is applied.
func (r *replica) ready() error {
	if r.readyTerm.Load() == r.raft.CurrentTerm() {
		return nil
	}
	r.readyMu.Lock()
	defer r.readyMu.Unlock()
	term := r.raft.CurrentTerm()
	if r.readyTerm.Load() == term {
		return nil
	}
	if err := r.raft.Barrier(RoundTrip).Error(); err != nil {
		return err
	}
	if r.raft.CurrentTerm() != term {
		return errors.New("the term changed during the barrier of hashicorp/raft")
	}
	r.readyTerm.Store(term)
	return nil
}

// Stop closes the transport, too.
func (r *replica) Stop() error {
	err := r.raft.Shutdown().Error()
	close(r.leads)
	r.watched.Wait()
	return errors.Join(err, r.store.close())
}
