package value

import (
	"context"

	"example.com/raftactor/internal/client"
	"example.com/raftactor/internal/client/share"
	"example.com/raftactor/internal/observe/tracing"
)

// mayShare implements [source]. As in [member.Member.Ready], sharing pays even for two asks, and
// traced asks share, too. A local ask stays in its batch only if it needs no request.
func (l *local) mayShare(a *ask, count int) bool {
	if a.isLocal {
		return l.hasReached(a.minIndex)
	}
	return count > 1
}

func (l *local) share(asks []*ask) {
	if asks[0].isLocal {
		present := l.liveView()
		for _, a := range asks {
			a.present = &present
		}
		return
	}
	shareRequest(l.member.Client(), asks, func(ctx context.Context, asks []*ask) error {
		present, err := l.catchUp(ctx)
		if err == nil {
			for _, a := range asks {
				a.present = &present
			}
		}
		return err
	})
}

// mayShare implements [source], by the rules for the calls of goroutines.
func (r *remote) mayShare(a *ask, count int) bool {
	shared := r.sharedFor(a.isLocal)
	switch {
	case count <= share.AloneMax || tracing.IsTraced(a.life):
		return false
	case a.call == nil:
		return shared.fetches.isSmall.Load()
	}
	return r.mayBatch(shared.batches, a.call)
}

func (r *remote) share(asks []*ask) {
	request := r.sharedFor(asks[0].isLocal).batches.answerAsks
	if asks[0].call == nil {
		request = r.fetchForAsks
	}
	shareRequest(r.group.Client(), asks, request)
}

// fetchForAsks gives the asks one encoded state, with the ID of its group.
func (r *remote) fetchForAsks(ctx context.Context, asks []*ask) error {
	var fetched *encodedState
	group, err := r.identify(ctx, func() (from client.Origin, err error) {
		fetched, _, err = r.sharedFor(asks[0].isLocal).fetches.queue.Share(ctx, struct{}{})
		if fetched != nil {
			from = fetched.from
		}
		return from, err
	})
	if fetched == nil {
		return err
	}
	identified := *fetched
	identified.from.Group = group
	for _, a := range asks {
		if identified.hasReached(a.minIndex) {
			a.fetched = &identified
		}
	}
	return nil
}
