package durable

import (
	"example.com/raftactor/cluster/internal/durable/store"
	"example.com/raftactor/cluster/internal/durable/wire"
)

// Waiting messages can fill the memory budget. Their turns would free it, but a turn that passes a
// message on to several grains first needs more memory. If all such turns were discarded, the
// backlog would never drain.
//
// A turn that handles a waiting message may therefore overdraw the budget with its messages, by a
// small allowance per partition. A single allowance could again fill up with messages whose turns
// need more. So each of these messages has a level, one above the message that caused it, and each
// level has its own allowance. Turns of the highest occupied level can send into the empty level
// above, so the backlog drains from there. Levels end at store.OverdraftLevelMax, whose turns send
// into their own level, so a longer chain of growing turns can still stop.
//
// The receivers may turn these messages into states or reminders, which frees the allowance but no
// memory. So the overdraft ends when the states alone fill the budget, or at a ceiling.

const (
	// overdraftBytesMax is the largest allowance of one level in one partition.
	overdraftBytesMax = 512 << 10
	// The ceiling is one and a half budgets plus ceilingMarginBytes, which leaves room for the
	// allowances if the budget is small.
	ceilingMarginBytes = 16 << 20
)

// headroom returns the distance between a budget and its ceiling.
func headroom(budget int64) int64 { return budget/2 + ceilingMarginBytes }

// overdraftAllowance returns the allowance of one level in one partition. All allowances add up to
// half of the headroom at most. The rest is for the turn or the mail that passes an allowance,
// which is admitted whole, and for the overhead of small letters. Only the ceiling is a firm limit.
func (s *Service) overdraftAllowance() int64 {
	allowances := int64(len(s.slots)) * store.OverdraftLevelMax
	return min(overdraftBytesMax, headroom(s.hardLimit.Load()/budgetDivisor)/2/allowances)
}

// refusesOverdraft reports whether a process has a shortage that passing messages on cannot cure.
func (m memory) refusesOverdraft() bool {
	budget := m.Hard / budgetDivisor
	return m.isVolumeShort ||
		m.isFull() && (m.states >= budget || m.stored >= budget+headroom(budget))
}

// inheritOverdraft passes a letter's level on to the messages of its turn while the budget is full.
// Otherwise, merely forwarding a message would free its allowance. The caller holds mu, as for the
// leader's other methods in this file.
func (pl *partitionLeader) inheritOverdraft(t *turn) {
	level := t.letter.GetOverdraftLevel()
	if level > 0 && pl.checkCopies(memory.refusesGrowth) != nil {
		t.overdraftLevel = level
	}
}

// mayOverdraw reports whether a turn may commit although the budget is full, and then sets the
// level of its messages.
func (pl *partitionLeader) mayOverdraw(t *turn) bool {
	if pl.checkCopies(memory.refusesOverdraft) != nil {
		return false
	}
	if t.isStart && pl.mayTakeLetter(t.grain) { // the letter's turn frees more than this
		_, letter := pl.firstLetter(t.grain)
		return t.growth < store.LetterBytes(letter)
	}
	freesMemory := t.key != "" && t.growth-t.sentBytes < 0
	level := min(t.letter.GetOverdraftLevel()+1, store.OverdraftLevelMax)
	queue, outboxes := pl.pending.OverdraftBytes(level)
	if !freesMemory || queue+outboxes >= pl.service.overdraftAllowance() {
		return false
	}
	t.overdraftLevel = level
	return true
}

// acceptsOverdraft reports whether mail may exceed a full budget. The mail carries the highest
// level in the sender's outbox, because letters of that level cannot overtake earlier letters. The
// receiver's own outboxes do not count, or two partitions with full outboxes would refuse each
// other.
func (pl *partitionLeader) acceptsOverdraft(mail *wire.Mail) bool {
	queue, _ := pl.pending.OverdraftBytes(mail.OverdraftLevel)
	return mail.OverdraftLevel > 0 && queue < pl.service.overdraftAllowance()
}
