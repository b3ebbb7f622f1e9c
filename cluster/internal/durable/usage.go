package durable

import (
	"context"
	"strings"
	"time"

	"example.com/raftactor/cluster/internal/durable/wire"
)

// rowMemoryBytes is about the memory that a row needs besides its key and its value.
const rowMemoryBytes = 64

// counts describe the rows of a table.
type counts struct {
	// bytes is about the memory of all rows.
	bytes  int64
	grains int64
	// messages are those of Tell in the queue and in the outboxes. queuedBytes is the size of those
	// in the queue.
	messages, queuedBytes int64
}

// add counts a row with the sign 1, and no longer with -1. An empty value is no row.
func (c *counts) add(key, value string, sign int64) {
	if value == "" {
		return
	}
	bytes := sign * int64(len(key)+len(value)+rowMemoryBytes)
	c.bytes += bytes
	switch {
	case strings.HasPrefix(key, stateRow):
		c.grains += sign
	case strings.HasPrefix(key, outboxRow):
		c.messages += sign
	case strings.HasPrefix(key, queueRow) && !isReminder(key):
		c.messages += sign
		c.queuedBytes += bytes
	}
}

// countTurn counts a turn that has ended. A start counts only if it fails. The caller holds mu, as
// for the next two methods.
func (h *host) countTurn(t *turn, isCommitted bool) {
	k := h.service.kinds[t.grain.kind]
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
	c := h.table.count()
	return &wire.Usage{
		Grains: c.grains, Bytes: c.bytes,
		Waiting: c.messages + h.queue.dueReminders, WaitingAge: int64(h.waitingAge()),
		Turns: h.turnCount, DiscardedTurns: h.discardedCount,
	}
}

// waitingAge returns the age of the oldest letter that is due, has failed, or is in an outbox. The
// key of each has a time after its prefix.
func (h *host) waitingAge() (age time.Duration) {
	prefixes := []string{queueRow, failureRow}
	for to, box := range h.outboxes {
		if box.bytes > 0 {
			prefixes = append(prefixes, outboxRow+number(to))
		}
	}
	for _, prefix := range prefixes {
		if key, _ := h.draft.first(prefix, ""); key != "" {
			age = max(age, h.ageOf(numberIn(key[len(prefix):])))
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
