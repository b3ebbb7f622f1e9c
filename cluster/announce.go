package raftcluster

import (
	"context"
	"sync"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/copies"
	"example.com/raftactor/cluster/internal/roster"
)

// announcePause is the time between two attempts of an announcer. It is far below the election
// timeout for which a new group grants no lease.
const announcePause = 50 * time.Millisecond

// An announcer keeps empty founders from bootstrapping empty partitions beside this process's data.
//
// If the cluster's group has no quorum, founders with empty directories bootstrap it again. They
// bootstrap the partitions as soon as they have leases, unless their catalog lists a site that has
// seen data. This process joins them only seconds later, because its own group might still elect a
// leader. The announcer therefore registers the site as a client. It begins while the founders
// still listen for an existing group, so its command is among their first ones.
//
// The chooser's goroutine owns an announcer.
type announcer struct {
	provider *Provider
	// address is the target of the announcement that has begun. Without one, cancel is nil.
	address string
	cancel  context.CancelFunc
	running sync.WaitGroup
}

// announceTo begins to announce this process's site to the group at an address, unless it has
// already begun that. An empty address ends the announcement.
func (a *announcer) announceTo(ctx context.Context, address string) {
	switch p := a.provider; {
	case address == "" || p.copies == nil || !p.copies.CurrentSite().HasSeenData:
		a.stop()
	case a.cancel == nil || address != a.address:
		a.stop()
		a.address = address
		ctx, a.cancel = context.WithCancel(ctx)
		a.running.Go(func() {
			for a.announce(ctx, address) != nil && clock.Wait(ctx, announcePause, nil) {
			}
		})
	}
}

func (a *announcer) announce(ctx context.Context, address string) error {
	p := a.provider
	g, err := raftactor.Connect(p.cluster.ActorSystem, p.cluster.Config.Name, address,
		p.options.client(), roster.Apply)
	if err != nil {
		return err
	}
	defer g.Close(ctx)
	change := copies.Change{Site: new(p.copies.CurrentSite())}
	_, err = roster.Propose(ctx, g, p.options.Lease,
		roster.Command{Op: roster.OpCatalog, Change: &change})
	return err
}

func (a *announcer) stop() {
	if a.cancel != nil {
		a.cancel()
		a.running.Wait()
		a.cancel = nil
	}
}
