package health

import (
	"slices"

	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/node"
)

// peerLags measures, at the leader, how long each peer has been missing committed entries. A peer
// that is seconds behind still answers heartbeats, but commands would time out if the quorum
// depended on that peer. The elements are in the same order as node.Status.Peers.
type peerLags []peerLag

type peerLag struct {
	id      node.ID
	missing core.Backlog
	// ticks is how long the peer had been missing a committed entry, as of the last update.
	ticks int64
}

func (l *peerLags) update(s *node.Status, now int64) {
	lags := *l
	for k := range s.Peers {
		peer := &s.Peers[k]
		at := slices.IndexFunc(lags, func(lag peerLag) bool { return lag.id == peer.ID })
		if at < 0 {
			at, lags = len(lags), append(lags, peerLag{id: peer.ID})
		}
		lags[k], lags[at] = lags[at], lags[k]
		lags[k].missing.Update(peer.Match, s.Commit, now)
		lags[k].ticks = lags[k].missing.Delay(now)
	}
	*l = lags[:len(s.Peers)]
}
