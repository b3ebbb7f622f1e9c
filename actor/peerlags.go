package raft

import "example.com/raftactor/node"

// peerLags times the committed entries that each peer of a leader lacks. A peer that is seconds
// behind still answers heartbeats, but commands would time out if the group had to wait for it.
// The order is that of the peers in the node's status.
type peerLags []peerLag

type peerLag struct {
	id      ID
	missing backlog
	// ticks is the delay at the last update.
	ticks int64
}

func (l *peerLags) update(s *node.Status, now int64) {
	if len(*l) != len(s.Peers) {
		*l = make(peerLags, len(s.Peers))
	}
	for k := range s.Peers {
		peer, lag := &s.Peers[k], &(*l)[k]
		if lag.id != peer.ID {
			*lag = peerLag{id: peer.ID}
		}
		lag.missing.update(peer.Match, s.Commit, now)
		lag.ticks = lag.missing.delay(now)
	}
}
