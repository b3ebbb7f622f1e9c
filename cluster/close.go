package raftcluster

import (
	"context"
	"errors"
	"fmt"
	"math"

	"example.com/raftactor/internal/engine/raftstatus"
)

// Close hands the grains of this process to the others, and closes its member of the raft group. If
// ctx ends first, that continues in the background. Cluster.Shutdown calls Close. A client of the
// cluster calls Close and Cluster.Remote.Shutdown instead, because Cluster.Shutdown panics there.
func (p *Provider) Close(ctx context.Context) error {
	p.closing.Do(func() {
		go func() {
			defer close(p.closed)
			if err := p.close(); err != nil {
				p.closeFailure = fmt.Errorf("raftcluster: closing: %w", err)
			}
		}()
	})
	select {
	case <-p.closed:
		return p.closeFailure
	case <-ctx.Done():
		return ctx.Err()
	}
}

// closeWithSystem covers Cluster.Shutdown(false), which stops remoting and calls no provider.
func (p *Provider) closeWithSystem() {
	for wait(p.running, 4*tick, nil) {
		if p.cluster.ActorSystem.IsStopped() {
			_ = p.Close(p.running)
		}
	}
}

func (p *Provider) close() (err error) {
	isOrderly := p.isOpen() && p.isMember() && p.running.Err() == nil
	if isOrderly {
		p.handOverCopies()
		held := p.handOverShards()
		if p.copies != nil { // after the other grains, which may call durable ones as they stop
			p.copies.Stop()
		}
		if held != nil {
			p.leave(held)
		}
	}
	p.stop()
	p.loops.Wait()
	if !p.isOpen() {
		return nil
	}
	defer p.end()
	if isOrderly && p.options.founderID() != 0 {
		p.notes().write(stopNote, "")
	}
	p.host.setLease(nil)
	if !poll(p.options.DrainTimeout, func() bool { return p.countGrains() == 0 }) {
		err = fmt.Errorf("%d grains have not stopped within DrainTimeout", p.countGrains())
	}
	err = errors.Join(err, p.copiesFailure, p.group().Close(context.Background()))
	// The end of remoting would lose the requests of callers that have not seen the new state.
	poll(p.options.Lease, func() bool {
		return now()-instant(p.host.lastRejection.Load()) > 4*backoffMax
	})
	return err
}

// handOverShards returns the lease whose shards have moved. Without a majority it returns nil, and
// the lease expires.
func (p *Provider) handOverShards() *lease {
	p.holder.isLeaving.Store(true)
	held := p.host.newestLease()
	if !held.isValid() {
		return nil
	}
	ctx, g, timeout := p.running, p.group(), p.options.Lease
	if _, err := propose(ctx, g, timeout, command{Op: opDrain, Lease: held.id}); err != nil {
		return nil
	}
	isDrained := func() bool {
		own := p.router.current().process(held.id)
		shards, _ := p.host.countShards()
		return !held.isValid() || own != nil && own.IsLeaving && shards == 0
	}
	for before := math.MaxInt; !poll(p.options.DrainTimeout+timeout, isDrained); {
		_, queued := p.host.countShards()
		if queued >= before { // the last batch has had its time, or the group is of no help
			break
		}
		before = queued
	}
	return held
}

// leave gives up a lease, and the vote.
func (p *Provider) leave(held *lease) {
	ctx, g, timeout := p.running, p.group(), p.options.Lease
	held.end()
	if _, err := propose(ctx, g, timeout, command{Op: opLeave, Lease: held.id}); err != nil {
		return
	}
	poll(timeout, func() bool { // the leader removes members, one at a time
		status, err := g.Status(ctx)
		if err != nil || isRemoved(status) {
			return true
		}
		own := raftstatus.Member(status, status.Id)
		return own != nil && !isDispensable(status, own)
	})
}
