package durable

import (
	"example.com/raftactor/cluster/internal/durable/store"
	"example.com/raftactor/cluster/internal/durable/wire"
)

// Waiting messages can fill the memory budget. Their turns would free it, but a turn that passes a
// message on to several grains first needs more memory. If all such turns were discarded, the
// backlog would never drain.
//
// So the messages of such a turn may overdraw the budget, by a small amount in each partition. One
// shared amount could again fill up with messages whose turns need more. Therefore each message
// has a level, one above the level of its cause, and each level has its own amount. The highest
// level that has messages can always send, so the backlog drains from there.

// overdraftBytesMax is the size of one level's messages at which a partition takes no further ones.
const overdraftBytesMax = 512 << 10

// mayOverdraw reports whether a turn may commit although the budget is full, and then sets the
// level of its messages. The caller holds mu, as for the other methods of this file.
func (pl *partitionLeader) mayOverdraw(t *turn) bool {
	if t.isStart && pl.mayTakeLetter(t.grain) { // it may add what the letter's turn will free
		_, letter := pl.firstLetter(t.grain)
		return t.growth < store.LetterBytes(letter)
	}
	freesMemory := t.key != "" && t.growth-t.sentBytes < 0
	level := min(t.letter.GetOverdraftLevel()+1, store.OverdraftLevelMax)
	if !freesMemory || pl.pending.OverdraftBytes(level) >= overdraftBytesMax {
		return false
	}
	t.overdraftLevel = level
	return true
}

// acceptsOverdraft reports whether mail may exceed a full budget. The level of the mail is the
// highest one in its outbox, because letters of that level cannot overtake the others.
func (pl *partitionLeader) acceptsOverdraft(mail *wire.Mail) bool {
	level := mail.OverdraftLevel
	return level > 0 && pl.pending.OverdraftBytes(level) < overdraftBytesMax
}
