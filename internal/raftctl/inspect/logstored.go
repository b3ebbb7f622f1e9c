package inspect

import (
	"fmt"

	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/contract/jump"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/node"
	"example.com/raftactor/persist"
)

// storedCommands is the [commandSource] for a member's directory. It prefers the history, which has
// the results, and fills its holes from the log.
//
// The log also contains the commands that a client has repeated, which had no effect. The snapshot
// lists those up to its index. To recognize the later ones, storedCommands passes all later entries
// through the snapshot's sessions, as the member does.
type storedCommands struct {
	member   *persist.StoredMember
	sessions *session.Table
	// first is the first index from which the log tells which commands had an effect. The sessions
	// have seen the entries before checked.
	first, checked node.Index
	// version is the group's version before checked. It applies from first on.
	version uint32
	// bridge crosses the indices that a recovery has skipped. It may be zero.
	bridge hooks.Bridge
}

func newStoredCommands(m *persist.StoredMember) (*storedCommands, error) {
	s := &storedCommands{member: m, sessions: new(session.Table), checked: m.Snapshot + 1}
	if m.Snapshot > 0 {
		snapshot, err := m.OpenSnapshot()
		if err != nil {
			return nil, err
		}
		defer snapshot.Close()
		s.version = snapshot.Meta.Configuration.Version
		if s.sessions, _, err = session.ReadHeader(snapshot, snapshot.Size()); err != nil {
			return nil, err
		}
	}
	s.first = max(m.First, s.sessions.Suppressed.From)
	if j := jump.InMemo(m.Memo); !j.IsRestore {
		s.bridge = hooks.Bridge{IdleFrom: j.IdleFrom, From: j.From, To: j.To}
	}
	return s, nil
}

func (s *storedCommands) read(first, last node.Index, visit func(loggedCommand) error) error {
	for r := range s.member.History(first - 1) {
		if err := s.readLog(first, min(r.Previous, last), visit); err != nil || r.Index > last {
			return err
		}
		err := visit(loggedCommand{
			index: r.Index, time: r.Time, version: r.Version, command: r.Command, result: r.Result,
		})
		if first = r.Index + 1; err != nil || first > last {
			return err
		}
	}
	return s.readLog(first, last, visit)
}

func (s *storedCommands) readLog(first, last node.Index, visit func(loggedCommand) error) error {
	first, last = s.bridge.Cross(first-1)+1, min(last, s.member.Last)
	if first > last {
		return nil
	}
	if idle := s.sessions.Suppressed.IdleFrom; first < s.first && (idle == 0 || first < idle) {
		return &goneError{first, s.nextAvailable(first)}
	}
	for next := min(max(first, s.first), s.checked); next <= last; {
		entries, err := s.member.ReadEntries(next)
		if err != nil {
			return err
		}
		for _, e := range entries[:min(node.Index(len(entries)), last+1-next)] {
			command, isApplied, err := s.commandOf(e)
			if isApplied && e.Index >= first {
				err = visit(loggedCommand{
					index: e.Index, time: e.Time, version: s.version, command: command,
					isUnconfirmed: e.Index > s.member.Commit,
				})
			}
			if next = e.Index + 1; err != nil {
				return err
			}
		}
	}
	return nil
}

// nextAvailable returns the end of the gap that contains an index.
func (s *storedCommands) nextAvailable(index node.Index) node.Index {
	for r := range s.member.History(index) {
		return min(r.Previous+1, s.first)
	}
	return s.first
}

// commandOf returns the command in an entry, and reports whether the state machine gets it.
func (s *storedCommands) commandOf(e node.Entry) (command []byte, isApplied bool, _ error) {
	s.checked = max(s.checked, e.Index+1)
	if e.Kind == node.EntryConfiguration && e.Index > s.member.Snapshot {
		c, err := node.DecodeConfiguration(e.Data)
		s.version = c.Version
		return nil, false, err
	}
	if e.Kind != node.EntryCommand || s.sessions.Suppressed.Contains(e.Index) {
		return nil, false, nil
	}
	c, err := session.Decode(e.Data)
	switch {
	case err != nil:
		return nil, false, fmt.Errorf("reading index %d: %w", e.Index, err)
	case e.Index <= s.member.Snapshot:
	case c.Kind == session.KindOpenSession:
		s.sessions.Open(&c)
	case c.Kind == session.KindSessionCommand:
		if verdict, _ := s.sessions.Check(&c.CommandID); verdict != session.Apply {
			return nil, false, nil
		}
		s.sessions.SetResult(&c.CommandID, session.Result{Index: e.Index, Term: e.Term})
	}
	return c.Data, c.Kind != session.KindOpenSession, nil
}
