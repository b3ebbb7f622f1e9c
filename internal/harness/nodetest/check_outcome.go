package nodetest

import (
	"fmt"
	"slices"

	"example.com/raftactor/node"
)

// checkOutcomes checks the outcomes of requests that a step reports.
func (k *checker) checkOutcomes(v, was *view, event node.Event, actions []node.Action) error {
	if err := v.answersAtOnce(event, actions); err != nil {
		return err
	}
	for _, action := range actions {
		var err error
		switch a := action.(type) {
		case *node.Accepted:
			for i := a.First; a.First > was.last && i < a.First+node.Index(a.Count); i++ {
				v.acceptedRuns = append(v.acceptedRuns, position{i, a.Term})
			}
		case *node.Apply:
			for i := 0; i < len(a.Entries) && err == nil; i++ {
				err = k.resolve(v, position{a.Entries[i].Index, a.Entries[i].Term})
			}
		case *node.RestoreSnapshot:
			v.acceptedRuns = slices.DeleteFunc(v.acceptedRuns,
				func(p position) bool { return p.index <= a.Meta.Index })
		case *node.ReadReady:
			err = k.readsAt(v, a)
		case *node.ReadFailed:
			err = v.reads.answered(a.ID)
		case *node.TransferEnded:
			if !v.transferring {
				err = fmt.Errorf("a transfer to %d ends that did not begin", a.Target)
			}
			v.transferring = false
		}
		if err != nil {
			return fmt.Errorf("member %d: %w", v.member.id, err)
		}
	}
	return nil
}

// answersAtOnce checks the replies that the node must give in the same step as the event.
func (v *view) answersAtOnce(event node.Event, actions []node.Action) error {
	want := 0
	switch e := event.(type) {
	case *node.Propose:
		want = len(e.Commands)
	case *node.AddMember, *node.Promote, *node.Demote, *node.RemoveMember, *node.RequestSnapshot,
		*node.TransferLeadership:
		want = 1
	default:
		return nil
	}
	answered := 0
	for _, action := range actions {
		offset, count := 0, 0
		switch a := action.(type) {
		case *node.Accepted:
			offset, count = a.Offset, a.Count
		case *node.Rejected:
			offset, count = a.Offset, a.Count
		case *node.TakeSnapshot:
			if _, ok := event.(*node.RequestSnapshot); ok && answered == 0 {
				count = 1 // a due snapshot may begin in the step that rejects a request
			}
		}
		if count > 0 && offset != answered {
			return fmt.Errorf("member %d: the answers to %s leave a gap at %d", v.member.id,
				FormatEvent(event), answered)
		}
		answered += count
	}
	if _, ok := event.(*node.TransferLeadership); ok {
		if answered == 0 && v.transferring {
			return fmt.Errorf("member %d has taken on a second transfer", v.member.id)
		}
		v.transferring = v.transferring || answered == 0
		return nil
	}
	if answered != want {
		return fmt.Errorf("member %d: %d of %d were answered: %s", v.member.id, answered, want,
			FormatEvent(event))
	}
	return nil
}

// resolve records an applied entry. Entries that the member has accepted in earlier terms, and that
// were not applied by then, must never be committed.
func (k *checker) resolve(v *view, applied position) (err error) {
	v.acceptedRuns = slices.DeleteFunc(v.acceptedRuns, func(p position) bool {
		if p == applied || p.term >= applied.term {
			return p == applied
		}
		if c := k.at(p.index); c != nil && c.entry.Term == p.term {
			err = fmt.Errorf("index %d of term %d is committed, but was not applied before term %d",
				p.index, p.term, applied.term)
		}
		k.dead[p] = true
		return true
	})
	return err
}

// openReads are reads that wait for an answer.
type openReads map[uint64]openRead

// An openRead records the index that a read must see, and the step in which it was requested.
type openRead struct {
	sees node.Index
	step int
}

// readsAt detects a read that misses an entry that was committed before the read was requested, and
// a read that no majority has confirmed (§6.4).
func (k *checker) readsAt(v *view, a *node.ReadReady) error {
	read, ok := v.reads[a.ID]
	delete(v.reads, a.ID)
	switch {
	case !ok:
		return fmt.Errorf("read %d is answered, and is not open", a.ID)
	case a.Index < read.sees:
		return fmt.Errorf("read %d is to see %d, and %d was committed before it was asked for",
			a.ID, a.Index, read.sees)
	case a.Index > k.end():
		return fmt.Errorf("read %d is to see %d, and only %d is committed", a.ID, a.Index, k.end())
	}
	if v.role == node.Leader {
		return k.checkConfirmed(v, read.step)
	}
	return nil // checked when the leader sent its reply
}

// checkConfirmed returns an error unless a majority has followed a leader since the given step.
func (k *checker) checkConfirmed(leader *view, since int) error {
	count := 0
	configuration := leader.node.Configuration()
	for _, voter := range configuration.Members {
		if voter.Suffrage == node.Voter &&
			(voter.ID == leader.member.id || k.followed[followerTerm{
				voter.ID,
				leader.term,
			}] > since) {
			count++
		}
	}
	if count <= configuration.VoterCount()/2 {
		return fmt.Errorf("member %d answers a read when only %d voters of %v have followed it "+
			"since in term %d",
			leader.member.id, count, configuration, leader.term)
	}
	return nil
}

func (r openReads) answered(id uint64) error {
	if _, ok := r[id]; !ok {
		return fmt.Errorf("read %d fails, and is not open", id)
	}
	delete(r, id)
	return nil
}

// Unanswered lists the reads and transfers that running members have not answered yet. The outcome
// of an accepted command is checked when its index is applied.
func (c *Cluster) Unanswered() []string {
	var open []string
	for _, m := range c.members {
		v := c.checker.views[m.id]
		if v == nil {
			continue
		}
		if n := len(v.reads); n > 0 {
			open = append(open, fmt.Sprintf("member %d: %d reads", m.id, n))
		}
		if v.transferring {
			open = append(open, fmt.Sprintf("member %d: a transfer", m.id))
		}
	}
	return open
}

// Committed is the highest index that any leader has committed.
func (c *Cluster) Committed() node.Index { return c.checker.end() }
