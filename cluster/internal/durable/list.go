package durable

import (
	"context"
	"iter"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/cluster/internal/durable/wire"
)

// A page takes no further grain when it has pageGrains or pageBytes. So it holds the host's lock
// only briefly, and fits into a frame of remoting.
const pageGrains, pageBytes = 2048, 256 << 10

// afterName follows the key of a name in the key from which the next grain is searched. The name of
// a reminder is UTF-8, so it cannot begin with this byte.
const afterName = "\xff"

// page returns the next grains of a kind that have a state or a reminder. The caller holds mu.
func (h *host) page(list *wire.List, grainsMax int) *wire.Page {
	kind := string(appendText(nil, list.Kind))
	page := &wire.Page{Partitions: uint32(len(h.service.slots))}
	from, bytes := string(list.From), 0
	// nextIn returns the key of the next name in the rows of a kind, or one after all names.
	nextIn := func(row string) (nameKey, value string) {
		key, value := h.draft.first(row+kind, row+from)
		if key == "" {
			return kind + endOfKind, ""
		}
		return nameIn(key[len(row):]).key(), value
	}
	for len(page.Identities) < grainsMax && bytes < pageBytes {
		next, state := nextIn(stateRow)
		if reminded, _ := nextIn(reminderRow); reminded < next {
			next, state = reminded, ""
		}
		if next == kind+endOfKind {
			return page
		}
		page.Identities = append(page.Identities, nameIn(next).identity)
		page.States = append(page.States, []byte(state))
		from, bytes = next+afterName, bytes+len(next)+len(state)
	}
	page.Next = []byte(from)
	return page
}

// endOfKind is after the encoded length of each identity.
const endOfKind = "\xff\xff"

// A Listed is a grain in a list. Its State is empty if it has only reminders.
type Listed struct {
	Identity string
	State    []byte
}

// List returns the grains of a kind, and has one page in memory at a time. Each page has a timeout.
// An error ends the list.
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
