package snapshots

import (
	"slices"

	"example.com/raftactor/internal/engine/apply"
	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// An unwantedSnapshot is the snapshot with which a member without Config.Compress has started, if
// that may be compressed. An operator who removes the option then requests a snapshot, and expects
// that an older release opens the store. So this snapshot answers no request, even if it covers all
// entries. The zero value is no snapshot.
type unwantedSnapshot struct {
	index node.Index
	// isCompressed is false until the applier has opened the snapshot.
	isCompressed bool
}

func (u *unwantedSnapshot) is(index node.Index) bool { return index != 0 && index == u.index }

// restoring lets a plain snapshot answer the waiting requests, because its restore may take long.
func (s *ownSnapshots) restoring(m apply.Restoring) {
	if s.unwanted.isCompressed = m.IsCompressed; !m.IsCompressed {
		s.unwanted.index = 0
		s.serveSnapshotRequests()
	}
}

// replaceUnwanted makes a new snapshot possible for the waiting requests. That needs a higher
// index, so in an idle group the member opens a session, which adds an entry without a command.
func (s *ownSnapshots) replaceUnwanted() {
	if !s.unwanted.isCompressed || s.Node.Status().Applied > s.unwanted.index {
		return
	}
	s.owedAt = max(s.owedAt, s.unwanted.index+1)
	s.Mailbox.PostUserMessage(&request.Request{
		Kind: request.OpenSession, Timeout: request.TimeoutMax, WaitsForLeader: true,
		Responder: entryRequest{s.Member, s.unwanted.index, slices.Clone(s.requests)},
	})
}

// An entryRequest gets the reply to the request of replaceUnwanted.
type entryRequest struct {
	*core.Member
	saved   node.Index
	waiting []*request.Request
}

// OnReply lets the compressed snapshot serve if the group has no room for an entry, because a
// backup must work then. Other rejections come with other entries, such as that of a new leader.
func (e entryRequest) OnReply(_ *request.Request, r request.Reply) {
	if r.Rejected.GetCode() != raftpb.Code_NO_SPACE {
		return
	}
	e.Logger.Warn("the snapshot stays compressed while the group has no space for an entry",
		"index", uint64(e.saved))
	for _, c := range e.waiting {
		c.Answer(e.System, request.Reply{Index: e.saved})
	}
}
