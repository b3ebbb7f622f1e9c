package client

import (
	"context"
	"errors"
	"fmt"
	"time"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/engine/askqueue"
	"example.com/raftactor/internal/engine/process"
	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/raftpb"
)

// Queue returns the queue of the client's ordered commands.
func (c *Client) Queue() *askqueue.Queue { return c.queue }

func (c *Client) newQueue(cfg Config) *askqueue.Queue {
	failures := &askqueue.Failures{Logger: c.logger, Meters: c.system.Config.MetricsProvider}
	if len(cfg.Members) > 0 {
		failures.Group = process.GroupOf(cfg.Members[0])
	}
	return askqueue.New(orderedSender{c}, askqueue.Config{
		BytesMax: int64(c.proposals.bytesMax), FailsWithoutRoom: cfg.InFlightMax != 0,
		ErrClosed: ErrClosed, Failures: failures, System: c.system,
	})
}

// Shutdown implements raft.Client.Shutdown.
func (c *Client) Shutdown(ctx context.Context) error {
	defer c.Close()
	if left := c.queue.Finish(ctx, askqueue.WhileProgress); left > 0 {
		return errors.Join(fmt.Errorf("raft: shutting the client down: %w: %d commands are "+
			"unfinished", raftpb.ErrUnknown, left), ctx.Err())
	}
	return nil
}

// An orderedSender implements [askqueue.Client].
type orderedSender struct{ client *Client }

func (s orderedSender) Send(
	command askqueue.Command, waited time.Duration, wait bool,
) error {
	c, done := s.client, command.Done
	o := &clientRequest{
		first: request.Request{Kind: request.Propose}, inflight: &c.proposals, ctx: command.Context,
		asker: command.Asker, callback: done, isOrdered: true,
		hasNoCallback: done == nil,
	}
	if command.HasDefaultTimeout && c.isPaced {
		o.grace = gracePossible
	}
	o.time.Store(c.worker.clock.Ticks() - int64(waited/clientTick))
	t := c.beginTrace(o)
	if t == nil {
		return s.start(o, command.Data, wait)
	}
	if done == nil {
		done = c.reportFailure
	}
	o.callback = t.endBefore(done)
	err := s.start(o, command.Data, wait)
	if err != nil {
		t.end(machine.Result{}, err)
	}
	return err
}

func (s orderedSender) start(o *clientRequest, command []byte, wait bool) error {
	if kit := s.client.kit; kit != nil {
		return kit.Start(kitRequest{o, command, wait})
	}
	return s.client.start(o, command, wait)
}

func (s orderedSender) HasRoom(command []byte) bool {
	f := &s.client.proposals
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.waiting) == 0 && f.hasRoom(len(command))
}

func (s orderedSender) Progress() askqueue.Progress {
	f := &s.client.proposals
	f.mu.Lock()
	defer f.mu.Unlock()
	p := askqueue.Progress{Applied: f.applied, Stalled: f.stalled(), IsRejected: f.obstacle != nil}
	for o := f.oldest; o != nil; o = o.newer {
		// Results count before the worker has handled them, because a callback may be the caller.
		// A failure counts until it is reported, because Shutdown then looks at the reports.
		if !o.hasReply.Load() && (!o.hasEnded.Load() || o.mayReport()) {
			p.Pending++
		}
	}
	p.Pending += int(f.reporting.Load())
	for _, a := range f.waiting {
		if !a.request.isOrdered { // the queue counts the others
			p.Pending++
		}
	}
	return p
}

func (s orderedSender) Peers() (addresses []string) {
	system := s.client.system
	for _, member := range s.client.table.members() {
		if !async.IsLocal(system, member) {
			addresses = append(addresses, member.Address)
		}
	}
	if len(addresses) == 0 {
		return []string{system.Address()}
	}
	return addresses
}

// mayReport reports whether the failure of a command may go to [askqueue.Failures].
func (o *clientRequest) mayReport() bool { return o.hasNoCallback || o.asker.IsActor() }

// reportFailure stands in for the callback of a command that has none.
func (c *Client) reportFailure(_ machine.Result, err error) {
	if err != nil {
		c.queue.Failures().Report(err)
	}
}
