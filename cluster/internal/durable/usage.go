package durable

import (
	"context"
	"time"

	"example.com/raftactor/cluster/internal/durable/wire"
)

// countTurn counts a turn that has ended. A start counts only if it fails. The caller holds mu, as
// for the next two methods.
func (h *host) countTurn(t *turn, isCommitted bool) {
	k := h.service.kinds[t.grain.Kind]
	if k == nil || t.isStart && isCommitted {
		return
	}
	h.turnCount++
	k.turns.Add(1)
	if !isCommitted {
		h.discardedCount++
		k.discardedTurns.Add(1)
	}
}

func (h *host) usage() *wire.Usage {
	c := h.table.Counts()
	return &wire.Usage{
		Grains: c.Grains, Bytes: c.Bytes,
		Waiting: c.Messages + h.queue.dueReminders, WaitingAge: int64(h.waitingAge()),
		Turns: h.turnCount, DiscardedTurns: h.discardedCount,
	}
}

// waitingAge returns the age of the oldest letter that is due, has failed, or is in an outbox. The
// numbers of failures and of mail are times.
func (h *host) waitingAge() (age time.Duration) {
	if key := h.pending.FirstLetter(); key != "" {
		age = h.ageOf(key.Due())
	}
	for since := range h.pending.Failures() {
		age = max(age, h.ageOf(since))
		break
	}
	for to := range h.outboxes {
		if since, ok := h.pending.FirstMail(to); ok {
			age = max(age, h.ageOf(since))
		}
	}
	return age
}

// ageOf returns zero for a time that has not come.
func (h *host) ageOf(since uint64) time.Duration {
	now := h.clock.now()
	return time.Duration(now - min(since, now))
}

// Usage asks the host of a partition for its usage.
func (s *Service) Usage(ctx context.Context, partition int) (*wire.Usage, error) {
	outcome, err := s.request(ctx, partition,
		&wire.Request{Body: &wire.Request_GetUsage{GetUsage: &wire.GetUsage{}}})
	if err != nil {
		return nil, err
	}
	usage := &wire.Usage{}
	return usage, outcome.Response.UnmarshalTo(usage)
}

// HostedUsage returns the usage of a partition that this process leads, and otherwise nil.
func (s *Service) HostedUsage(partition int) *wire.Usage {
	h := s.hostOf(partition)
	if h == nil {
		return nil
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.usage()
}

// CountTurns returns the turns that the grains of one of Config.Kinds have had in this process.
func (s *Service) CountTurns(kind string) (all, discarded int64) {
	k := s.kinds[kind]
	return k.turns.Load(), k.discardedTurns.Load()
}

// CountDoubts returns how often such grains may have lost or misplaced an unknown field.
func (s *Service) CountDoubts(kind string) int64 { return s.kinds[kind].doubts.Load() }
