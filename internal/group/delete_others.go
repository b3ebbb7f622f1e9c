package group

import (
	"context"
	"errors"
	"slices"
	"sync"

	raft "example.com/raftactor/actor"
)

// deleteOthers deletes the known members, and returns those for which that has failed.
func (d *Deletion) deleteOthers(ctx context.Context) (missed []*raft.MemberInfo, err error) {
	failures := make([]error, len(d.known))
	// A member whose incarnation is unknown can be recognized only while the member in this process
	// exists: see isOfGroup. So all deletions wait until those members are identified. Apart from
	// that, no deletion waits for another member, which may be silent.
	var identified, all sync.WaitGroup
	identified.Add(len(d.known))
	for k, member := range d.known {
		all.Go(func() {
			identify := sync.OnceFunc(identified.Done)
			if member.Incarnation != 0 {
				identify()
			}
			reply := d.statuses(ctx, d.known[k:k+1])[0]
			identify()
			identified.Wait()
			limited, cancel := context.WithTimeout(ctx, leaderTimeout)
			defer cancel()
			switch failures[k] = reply.Err; {
			case reply.Err == nil:
				failures[k] = d.request(limited, member.Address, reply.Status.Incarnation, false)
			case errors.Is(reply.Err, raft.ErrStopped) && member.Incarnation != 0:
				// The member has stopped. It may have found a tombstone itself, and still be waiting for its
				// state machine or its disk.
				if d.request(limited, member.Address, member.Incarnation, false) == nil {
					failures[k] = nil
				}
			}
		})
	}
	all.Wait()
	for k, member := range d.known {
		if failures[k] != nil {
			missed = append(missed, member)
		}
	}
	isSame := func(a, b error) bool { return a != nil && b != nil && a.Error() == b.Error() }
	return missed, errors.Join(slices.CompactFunc(failures, isSame)...) // merge equal errors
}
