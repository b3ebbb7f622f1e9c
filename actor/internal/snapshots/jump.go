package snapshots

import (
	"fmt"
	"time"

	"example.com/raftactor/actor/internal/apply"
	"example.com/raftactor/internal/contract/jump"
	"example.com/raftactor/node"
)

// A recovered member takes a snapshot that jumps to a higher index (see package jump). It does so
// before its first election. Commands, reads and new members thus wait as they do for any leader,
// and the node installs the snapshot as a follower. The jump is due for as long as the log ends
// with the entry of the recovery, so it begins again after a crash.

// beginJump begins the jump, if the member was just recovered.
func (s *ownSnapshots) beginJump() {
	if !s.Node.MayJump() {
		return
	}
	log := s.Storage.Log()
	s.jump = jump.Record{
		From: log.LastIndex(), To: jump.Target(log.LastIndex(), log.Time(), time.Now()),
		Predecessor: jump.LineageOf(log, jump.Decode(s.Node.DriverMemo())).Predecessor(log),
	}
	s.Logger.Info("recovered: taking a snapshot before the first election",
		"index", uint64(s.jump.From))
	s.Step(&node.Jump{To: s.jump.To})
}

func (s *ownSnapshots) isJumping() bool { return s.jump.To != 0 }

// stateIndex returns the index of the last entry that the state in a snapshot contains.
func (s *ownSnapshots) stateIndex(meta node.SnapshotMeta) node.Index {
	if meta.Index == s.jump.To {
		return s.jump.From
	}
	return meta.Index
}

// advanceJump asks for the jump's snapshot once the state machine has applied the log. Each tick
// calls it, because a backup may take that snapshot's place.
func (s *ownSnapshots) advanceJump() {
	switch {
	case !s.isJumping(), s.running != 0, s.applyQueue.Applied() < s.jump.From, s.replay.IsPending():
	case s.replay.Differs():
		s.giveUpJump("the replay has changed results, so the member takes no snapshot")
	default:
		s.Step(&node.RequestSnapshot{})
	}
}

// finishJump makes the jump's snapshot the start of the log. The record replaces the whole memo,
// because the rest describes entries that the snapshot covers.
func (s *ownSnapshots) finishJump(m *apply.SnapshotEnded) {
	s.jump.IdleFrom = m.IdleFrom
	s.Step(&node.DriverMemo{Data: s.jump.Encode()})
	s.adopt(m)
	s.Logger.Info("indices have jumped", "from", uint64(s.jump.From), "to", uint64(s.jump.To))
	s.endJump()
}

// giveUpJump lets the member serve without the jump.
func (s *ownSnapshots) giveUpJump(cause string) {
	s.Logger.Error("indices have not jumped after the recovery", "cause", cause)
	s.lastFailure = fmt.Sprintf("the indices have not jumped after the recovery, so those after "+
		"%d may be issued again: remove the cause, and run \"raftctl recover --force\" on the "+
		"stopped group, or make clients discard the indices that they know: %s", s.jump.From, cause)
	s.updateProblem()
	s.Step(&node.Jump{})
	s.endJump()
}

func (s *ownSnapshots) endJump() {
	s.jump = jump.Record{}
	s.Step(&node.Campaign{Yield: true})
}
