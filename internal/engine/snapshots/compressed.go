package snapshots

import (
	"slices"

	"example.com/raftactor/internal/engine/apply"
	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// An unwantedSnapshot is a snapshot that may prevent a downgrade, because older releases cannot
// read compressed snapshots. A member that starts with Config.Compress off treats its stored
// snapshot as unwanted until the snapshot proves to be uncompressed. The zero value means that
// there is none.
//
// To downgrade, an operator turns the option off and requests a snapshot. That request must produce
// an uncompressed snapshot, even if the existing snapshot covers all entries.
type unwantedSnapshot struct {
	index node.Index
	// isCompressed is true once the snapshot was opened for restoring, and found to be compressed.
	isCompressed bool
}

func (u *unwantedSnapshot) is(index node.Index) bool { return index != 0 && index == u.index }

// onRestoring records whether the snapshot that is being restored is compressed. An uncompressed
// snapshot needs no replacement. The requests that it covers are then answered at once, and do not
// wait for the restore, which may take long.
func (s *ownSnapshots) onRestoring(m apply.Restoring) {
	if s.unwanted.isCompressed = m.IsCompressed; !m.IsCompressed {
		s.unwanted.index = 0
		s.serveSnapshotRequests()
	}
}

// replaceUnwanted requests a log entry, so that a new snapshot can replace the compressed snapshot.
// The new snapshot needs a higher index, but an idle group appends no entries. The member therefore
// opens a client session, whose entry does not change the application's state.
func (s *ownSnapshots) replaceUnwanted() {
	if !s.unwanted.isCompressed || s.Node.Status().Applied > s.unwanted.index {
		return
	}
	s.dueAt = max(s.dueAt, s.unwanted.index+1)
	s.Mailbox.PostUserMessage(&request.Request{
		Kind: request.OpenSession, Timeout: request.TimeoutMax, WaitsForLeader: true,
		Responder: entryRequest{s.Member, s.unwanted.index, slices.Clone(s.requests)},
	})
}

// An entryRequest receives the reply to the OpenSession request that replaceUnwanted posts.
type entryRequest struct {
	*core.Member
	saved   node.Index
	waiting []*request.Request
}

// OnReply handles a group that has no disk space for the new entry. The compressed snapshot then
// cannot be replaced. Backups must work on full disks, so OnReply answers the waiting requests with
// the compressed snapshot. After other rejections, the log grows anyway, for example by a new
// leader's first entry.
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
