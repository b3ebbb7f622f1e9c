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
// memory. So the overdraft ends when the states in memory alone fill the budget, or at a ceiling.
// Deletions can put more messages than that into the replicas. While the other data fits the
// budget, the overdraft therefore continues up to the threshold (budget.go).

const (
	// overdraftBytesMax is the largest allowance of one level in one partition.
	overdraftBytesMax = 512 << 10
	// The ceiling is one and a half budgets plus marginBytes, which leaves room for the allowances
	// if the budget is small.
	marginBytes = 16 << 20
)

// headroom returns the distance between a budget and its ceiling.
func headroom(budget int64) int64 { return budget/2 + marginBytes }

func (m memory) ceiling() int64 { return m.Hard/budgetDivisor + headroom(m.Hard/budgetDivisor) }

// overdraftAllowance returns the allowance of one level in one partition. All allowances add up to
// half of the headroom at most. The rest is for the turn or the mail that passes an allowance,
// which is admitted whole, and for the overhead of small letters.
func (s *Service) overdraftAllowance() int64 {
	allowances := int64(len(s.slots)) * store.OverdraftLevelMax
	return min(overdraftBytesMax, headroom(s.hardLimit.Load()/budgetDivisor)/2/allowances)
}

// refusesOverdraft reports whether a process has a shortage that passing messages on cannot cure.
func (m memory) refusesOverdraft() bool {
	budget := m.Hard / budgetDivisor
	isAtCeiling := m.stored >= m.ceiling() && m.stored-m.messages >= budget
	return m.isVolumeShort ||
		m.isFull() && (m.states >= budget || isAtCeiling || m.stored >= m.threshold())
}

// inheritOverdraft passes a letter's level on to the messages of its turn while the budget is full.
// Otherwise, merely forwarding a message would free its allowance. The caller holds mu, as for the
// leader's other methods in this file.
func (pl *partitionLeader) inheritOverdraft(t *turn) {
	level := t.letter.GetOverdraftLevel()
	if level > 0 && pl.hasFullReplica() {
		t.overdraftLevel = level
	}
}

// advancesBacklog reports whether a turn leads to the removal of a letter that is larger than all
// that it adds, apart from its messages. growth is the turn's growth in one replica.
func (pl *partitionLeader) advancesBacklog(t *turn, growth int) bool {
	if t.isStart && pl.mayTakeLetter(t.grain) {
		_, letter := pl.firstLetter(t.grain)
		return growth < store.LetterBytes(letter)
	}
	return t.key != "" && growth < t.sentBytes
}

// overdraw reports whether the messages of a turn that advances the backlog fit an allowance, and
// then sets their level. A start needs none, because the turn of its letter frees more memory.
func (pl *partitionLeader) overdraw(t *turn) bool {
	if t.isStart {
		return true
	}
	level := min(t.letter.GetOverdraftLevel()+1, store.OverdraftLevelMax)
	queue, outboxes := pl.pending.OverdraftBytes(level)
	if queue+outboxes >= pl.service.overdraftAllowance() {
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
