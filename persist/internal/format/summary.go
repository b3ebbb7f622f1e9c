package format

import (
	"fmt"

	"example.com/raftactor/node"
)

// Summarize describes a record for people. index and term identify the entry, the boundary of the
// truncation or compaction, or the snapshot that the record describes, and are otherwise zero.
// detail gives further information for some kinds. err reports a body that is invalid for the kind.
func (r Record) Summarize() (index node.Index, term node.Term, detail string, err error) {
	switch r.Kind {
	case KindMember:
		_, err = r.Member()
	case KindEntry:
		e, err := r.Entry()
		return e.Index, e.Term, e.Kind.String(), err
	case KindTruncate:
		index, err = r.Truncate()
	case KindHardState:
		h, err := r.HardState()
		detail = fmt.Sprintf("vote=%d", h.Vote)
		if commit, ok := r.EarlyCommit(); ok {
			detail += fmt.Sprintf(" commit=%d", commit)
		}
		return 0, h.Term, detail, err
	case KindCommit:
		if r.IsMet() {
			detail, err = r.summarizeMet()
		} else {
			index, err = r.Commit()
		}
	case KindFounders:
		c, err := r.Founders()
		if memo := Memo(c); memo != nil {
			return 0, 0, fmt.Sprintf("memo of %d bytes", len(memo)), err
		}
		return 0, 0, fmt.Sprintf("members=%d", len(c.Members)), err
	case KindCompact:
		c, err := r.Compaction()
		return c.Through, c.ThroughTerm, fmt.Sprintf("snapshot=%d", c.Snapshot.Index), err
	case KindInstall:
		meta, err := r.Install()
		return meta.Index, meta.Term, "", err
	case KindDelete:
		err = (&decoder{b: r.Body}).end(r.Kind)
	case KindCluster:
		detail = fmt.Sprintf("%q", r.Cluster())
	case KindCheckpoint:
		c, err := r.Checkpoint()
		detail = fmt.Sprintf("through=%d snapshot=%d", c.Through, c.Snapshot.Index)
		return c.Last, c.ThroughTerm, detail, err
	case KindIncarnation:
		i, err := r.Incarnation()
		return 0, 0, fmt.Sprintf("incarnation=%016x", uint64(i)), err
	case KindSuccessor:
		_, err = r.Successor()
	case KindCopy:
		c, err := r.Copy()
		return c.First, 0, fmt.Sprintf("last=%d", c.Last), err
	default:
		err = fmt.Errorf("%w: unknown kind %v", ErrRecord, r.Kind)
	}
	return index, term, detail, err
}
