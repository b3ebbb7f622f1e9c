package durable

import (
	"context"
	"iter"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/cluster/internal/durable/store"
	"example.com/raftactor/cluster/internal/durable/wire"
)

// A page ends when it reaches pageGrains or pageBytes. This keeps the time under the leader's lock
// short, and makes the page fit into one frame of remoting.
const pageGrains, pageBytes = 2048, 256 << 10

// onList answers a List request. The caller holds mu, so a new goroutine reads the states.
func (pl *partitionLeader) onList(list *wire.List, by requester) {
	page := pl.page(list, pageGrains)
	states := make([]store.State, len(page.Identities))
	for k, identity := range page.Identities {
		states[k] = pl.pending.State(store.Name{Kind: list.Kind, Identity: identity}.StateKey())
	}
	go func() {
		isComplete := true
		for _, stored := range states {
			state, err := stored.Read()
			page.States, isComplete = append(page.States, []byte(state)), isComplete && err == nil
		}
		if !isComplete {
			return // the replica reloads, and the caller retries at the next leader
		}
		outcome := outcomeOf(page)
		pl.mu.Lock()
		defer pl.mu.Unlock()
		pl.reply(by, outcome, true)
	}()
}

// page returns the next grains of a kind that have a state or a reminder, without their states. The
// caller holds mu.
func (pl *partitionLeader) page(list *wire.List, grainsMax int) *wire.Page {
	page, bytes := &wire.Page{Partitions: uint32(len(pl.service.slots))}, 0
	for n := range pl.pending.Grains(list.Kind, list.From) {
		page.Identities = append(page.Identities, n.Identity)
		bytes += len(n.Key()) + pl.pending.StateBytes(n.StateKey())
		if bytes >= pageBytes || len(page.Identities) == grainsMax {
			page.Next = n.Cursor()
			break
		}
	}
	return page
}

// A Listed is a grain in a list. Its State is empty if it has only reminders.
type Listed struct {
	Identity string
	State    []byte
}

// List yields the grains of a kind, and keeps only one page in memory at a time. The timeout
// applies to each page. An error ends the sequence.
func (s *Service) List(
	ctx context.Context, kind string, timeout time.Duration,
) iter.Seq2[Listed, error] {
	return func(yield func(Listed, error) bool) {
		// The number of partitions is known when the first one has answered.
		for partition, count := 0, 1; partition < count; partition++ {
			for from, hasMore := []byte(nil), true; hasMore; hasMore = len(from) > 0 {
				list := &wire.List{Kind: kind, From: from}
				page, err := s.askForPage(ctx, partition, list, timeout)
				if err != nil {
					yield(Listed{}, err)
					return
				}
				count, from = int(page.Partitions), page.Next
				for k, identity := range page.Identities {
					if !yield(Listed{identity, page.States[k]}, nil) {
						return
					}
				}
			}
		}
	}
}

func (s *Service) askForPage(
	ctx context.Context, partition int, list *wire.List, timeout time.Duration,
) (*wire.Page, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, actor.ErrTimeout)
	defer cancel()
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	outcome, err := s.request(ctx, partition, &wire.Request{Body: &wire.Request_List{List: list}})
	if err != nil {
		return nil, err
	}
	page := &wire.Page{}
	return page, outcome.Response.UnmarshalTo(page)
}
