package snapshots

import (
	"errors"
	"slices"

	"example.com/raftactor/actor/internal/apply"
	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// If the replay after a restart has changed results (see package replay), only the old snapshot and
// the log can bring the former state back. A new snapshot would destroy them. Snapshots are
// therefore withheld until the replay is compared, and for as long as it differs. That holds even
// if the disk fills up: a full disk only refuses commands. There are three exceptions:
//
//   - An operator's request accepts the new state.
//   - A damaged snapshot brings nothing back, and the member needs a new one for its next start.
//   - A backup is streamed to its client, as from a full disk, and the member stores nothing.

var errWithheld = errors.New("the replay has changed results, so the member stores no snapshot " +
	"for a backup: first end its problem DIVERGED")

// snapshotWithheld notifies the raft actor that it has not begun the snapshot at index. It is a
// message, because the node is still in the step that has asked for the snapshot.
type snapshotWithheld struct{ index node.Index }

// IgnoreDeadLetterLogging keeps the message out of Proto.Actor's dead letter log.
func (snapshotWithheld) IgnoreDeadLetterLogging() {}

// mayStore reports whether a new snapshot may replace the log's snapshot.
func (s *ownSnapshots) mayStore() bool {
	if s.replay.Differs() {
		return s.damaged.err != nil || slices.ContainsFunc(s.requests, isOfOperator)
	}
	return !s.replay.IsPending()
}

// mayStream reports whether a streamed backup waits for a snapshot that the member may begin.
func (s *ownSnapshots) mayStream() bool {
	return !s.replay.IsPending() && slices.ContainsFunc(s.requests, func(c *request.Request) bool {
		return isOfStream(c) && !c.Answered.Load()
	})
}

func isOfOperator(c *request.Request) bool {
	return c.Purpose != request.ForBackup && !isOfStream(c) && !c.Answered.Load()
}

func isOfStream(c *request.Request) bool {
	_, isStream := c.Responder.(streamRequest)
	return isStream
}

// onWithheld ends the node's wait for a snapshot that the member has not taken.
func (s *ownSnapshots) onWithheld(index node.Index) {
	s.isWithheld = true
	s.Step(&node.SnapshotFailed{Index: index})
	if s.mayStream() {
		s.serveSnapshotRequests()
	}
	s.takeWithheld()
}

// onReplayed serves the requests that have waited for the comparison of the replay.
func (s *ownSnapshots) onReplayed(m apply.Replayed) {
	s.replay.OnReplayed(m)
	s.serveSnapshotRequests()
	s.takeWithheld()
}

// takeWithheld requests a withheld snapshot again, once the member may store it.
func (s *ownSnapshots) takeWithheld() {
	if s.isWithheld && s.mayStore() {
		s.isWithheld = false
		s.Step(&node.RequestSnapshot{})
	}
}

// rejectStoredBackups rejects the backups that wait for a stored snapshot while the replay differs.
// NO_SPACE is the code at which their clients ask for a stream instead.
func (s *ownSnapshots) rejectStoredBackups() {
	if !s.replay.Differs() {
		return
	}
	s.requests = slices.DeleteFunc(s.requests, func(c *request.Request) bool {
		isOfBackup := c.Purpose == request.ForBackup
		if isOfBackup {
			c.Reject(s.System, reject.New(raftpb.Code_NO_SPACE, raftpb.Outcome_NOT_APPLIED, "%v",
				errWithheld))
		}
		return isOfBackup
	})
}
