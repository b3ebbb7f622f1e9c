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

// overdraftBytesMax is the allowance of one level in one partition.
const overdraftBytesMax = 512 << 10

// mayOverdraw reports whether a turn may commit although the budget is full, and then sets the
// level of its messages. The caller holds mu, as for the other methods of this file.
func (pl *partitionLeader) mayOverdraw(t *turn) bool {
	if t.isStart && pl.mayTakeLetter(t.grain) { // the letter's turn frees more than this
		_, letter := pl.firstLetter(t.grain)
		return t.growth < store.LetterBytes(letter)
	}
	freesMemory := t.key != "" && t.growth-t.sentBytes < 0
	level := min(t.letter.GetOverdraftLevel()+1, store.OverdraftLevelMax)
	queue, outboxes := pl.pending.OverdraftBytes(level)
	if !freesMemory || queue+outboxes >= overdraftBytesMax {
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
	return mail.OverdraftLevel > 0 && queue < overdraftBytesMax
}
