package main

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
)

// A hashicorpReplica is one server of hashicorp/raft.
type hashicorpReplica struct {
	machine
	form    commandForm
	number  uint64
	raft    *hraft.Raft
	store   hashicorpLog
	leads   chan bool      // the library tells here whether this server leads
	watched sync.WaitGroup // the goroutine of watch

	readyMu   sync.Mutex    // held for the barrier of readyTerm
	readyTerm atomic.Uint64 // the newest term in which all that was acknowledged before is applied here
}

func startHashicorpReplica(
	p plan, number uint64, v hashicorpVariant, transport hraft.Transport, logger hclog.Logger,
) (*hashicorpReplica, error) {
	log, err := v.store.open(p.members[number-1].dir, hashicorpCacheEntries(v.entriesMax), logger)
	if err != nil {
		return nil, err
	}
	r := &hashicorpReplica{form: v.form, number: number, store: log, leads: make(chan bool, 16)}
	config := hraft.DefaultConfig()
	config.LocalID = hashicorpID(number)
	config.MaxAppendEntries = v.entriesMax
	config.BatchApplyCh = true
	config.NoLegacyTelemetry = true
	config.NotifyCh = r.leads
	config.Logger = logger.With("replica", number)
	if number == hashicorpLeader {
		err = hraft.BootstrapCluster(config, log.entries, log.stable, log.snapshots, transport, hashicorpServers(p))
	}
	if err == nil {
		m := &hashicorpMachine{&r.machine, v.form}
		r.raft, err = hraft.NewRaft(config, m, log.entries, log.stable, log.snapshots, transport)
	}
	if err != nil {
		return nil, errors.Join(err, log.close())
	}
	r.watched.Go(func() {
		if p.kind == inFailover {
			for range r.leads { // any server may lead
			}
			return
		}
		r.watch(hashicorpAddress(p, hashicorpLeader), config.Logger)
	})
	return r, nil
}

// watch hands leadership over if the wrong replica has got it. It ends when
// leads is closed.
func (r *hashicorpReplica) watch(leader hraft.ServerAddress, logger hclog.Logger) {
	for range r.leads {
		for r.number != hashicorpLeader && r.raft.State() == hraft.Leader {
			err := r.raft.LeadershipTransferToServer(hashicorpID(hashicorpLeader), leader).Error()
			if err == nil {
				break
			}
			logger.Warn("leadership not handed over", "error", err)
			time.Sleep(hashicorpPause)
		}
	}
}

func (r *hashicorpReplica) lead(ctx context.Context) error {
	if r.number != hashicorpLeader {
		return fmt.Errorf("replica %d of hashicorp/raft was asked to lead: only replica %d can be", r.number, hashicorpLeader)
	}
	// A shorter timeout makes a follower without a leader campaign at once.
	usual := r.raft.ReloadableConfig()
	shorter := usual
	shorter.HeartbeatTimeout--
	if err := errors.Join(r.raft.ReloadConfig(shorter), r.raft.ReloadConfig(usual)); err != nil {
		return err
	}
	look := time.NewTicker(hashicorpPause)
	defer look.Stop()
	for {
		if r.raft.State() == hraft.Leader && r.ready() == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("replica %d of hashicorp/raft does not lead, it is %v: %w", r.number, r.raft.State(), ctx.Err())
		case <-look.C:
		}
	}
}

// propose waits for as long as the library does: it answers all that is under
// way when its server stops leading or stops.
func (r *hashicorpReplica) propose(ctx context.Context, command []byte) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if r.form == formBytes { // the library keeps it for as long as the entry is in its store
		command = bytes.Clone(command)
	}
	command, err := r.form.encode(command)
	if err != nil {
		return err
	}
	return r.raft.Apply(command, 0).Error()
}

func (r *hashicorpReplica) write(ctx context.Context, command []byte) (uint64, error) {
	err := r.propose(ctx, command)
	return r.raft.CurrentTerm(), err
}

// read is linearizable: this server led after the read began, and what was
// acknowledged before is applied here, by this leader before it answered, or
// before ready returned.
func (r *hashicorpReplica) read(ctx context.Context) error {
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
func (r *hashicorpReplica) ready() error {
	if r.readyTerm.Load() == r.raft.CurrentTerm() {
		return nil
	}
	r.readyMu.Lock()
	defer r.readyMu.Unlock()
	term := r.raft.CurrentTerm()
	if r.readyTerm.Load() == term {
		return nil
	}
	if err := r.raft.Barrier(hashicorpRoundTrip).Error(); err != nil {
		return err
	}
	if r.raft.CurrentTerm() != term {
		return errors.New("the term changed during the barrier of hashicorp/raft")
	}
	r.readyTerm.Store(term)
	return nil
}

// stop closes the transport, too.
func (r *hashicorpReplica) stop() error {
	err := r.raft.Shutdown().Error()
	close(r.leads)
	r.watched.Wait()
	return errors.Join(err, r.store.close())
}
