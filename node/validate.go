package node

import "fmt"

// validateMessage returns the reason why a message is invalid, or "". It does not depend on the
// receiver's state.
func validateMessage(m Message) string {
	h := m.Head()
	_, vote := m.(*RequestVote)
	switch {
	case h.From == None:
		return "missing sender"
	case h.From == h.To:
		return "sender and receiver are equal"
	case h.FromIncarnation == 0 || h.FromStart == 0:
		return "missing incarnation or start of the sender"
	case isReply(m) && h.ToIncarnation == 0:
		return "missing incarnation of the receiver"
	case h.Term > TermMax:
		return "term is too high"
	case h.Term == 0 && (vote || isFromLeader(m)):
		return "term is 0"
	}
	switch m := m.(type) {
	case *PreVote:
		if m.CampaignTerm != m.Term+1 {
			return "campaign term is not the next term"
		}
		return validateLogEnd(m.LastIndex, m.LastTerm, m.Term)
	case *RequestVote:
		return validateLogEnd(m.LastIndex, m.LastTerm, m.Term-1)
	case *AppendEntries:
		return validateAppendEntries(m)
	case *AppendEntriesReply:
		return validateIndex(max(m.Match, m.Rejected, m.HintIndex, m.Commit))
	case *Heartbeat:
		if m.Commit > m.Match {
			return "commit index is higher than the match index"
		}
		return validateIndex(m.Match)
	case *HeartbeatReply:
		return validateIndex(max(m.Commit, m.Applied))
	case *InstallSnapshot:
		return validateSnapshot(&m.Meta, m.Term)
	case *InstallSnapshotReply:
		return validateIndex(m.Match)
	case *TimeoutNow:
		if m.Transfer == 0 {
			return "missing transfer number"
		}
	case *ReadIndexReply:
		return validateIndex(m.Index)
	}
	return ""
}

func validateIndex(i Index) string {
	if i > IndexMax {
		return "index is too high"
	}
	return ""
}

// validateLogEnd checks an entry at the end of a log.
func validateLogEnd(index Index, term, termMax Term) string {
	switch {
	case (index == 0) != (term == 0):
		return "index and term must both be zero or both not"
	case term > termMax:
		return fmt.Sprintf("entry term %d is too high", term)
	}
	return validateIndex(index)
}

func validateAppendEntries(m *AppendEntries) string {
	if detail := validateLogEnd(m.PrevIndex, m.PrevTerm, m.Term); detail != "" {
		return detail
	}
	previous := &Entry{Index: m.PrevIndex, Term: m.PrevTerm}
	for i := range m.Entries {
		e := &m.Entries[i]
		if e.Index != previous.Index+1 || e.Term < max(previous.Term, 1) || e.Time < previous.Time {
			return fmt.Sprintf("entry %d (term %d, time %d) after entry %d (term %d, time %d)",
				e.Index, e.Term, e.Time, previous.Index, previous.Term, previous.Time)
		}
		switch {
		case e.Kind == EntryConfiguration:
			if _, err := DecodeConfiguration(e.Data); err != nil {
				return fmt.Sprintf("configuration at index %d: %v", e.Index, err)
			}
		case e.Kind != EntryCommand && e.Kind != EntryEmpty:
			return fmt.Sprintf("entry %d has unknown %v", e.Index, e.Kind)
		}
		previous = e
	}
	if previous.Term > m.Term {
		return fmt.Sprintf("entry term %d is too high", previous.Term)
	}
	return validateIndex(max(m.Commit, previous.Index))
}

func validateSnapshot(meta *SnapshotMeta, term Term) string {
	if meta.ConfigurationIndex == 0 || meta.ConfigurationIndex > meta.Index {
		return "snapshot does not cover its configuration"
	}
	if err := meta.Configuration.Validate(); err != nil {
		return fmt.Sprintf("snapshot configuration: %v", err)
	}
	return validateLogEnd(meta.Index, meta.Term, term)
}
