package store

import (
	"iter"
	"strings"

	"google.golang.org/protobuf/proto"

	"example.com/raftactor/cluster/internal/durable/wire"
)

// A LetterKey is the position of a letter in the queue, which is ordered by due time. The empty key
// sorts before all letters, and identifies none.
type LetterKey string

// Due returns the time at which the letter is due, or zero for the empty key.
func (k LetterKey) Due() uint64 { return numberIn(strings.TrimPrefix(string(k), queueRow)) }

// address returns the key of the grain's name, followed by the name of the reminder.
func (k LetterKey) address() string { return string(k[min(len(k), len(queueRow)+numberBytes):]) }

// Grain returns the grain that gets the letter.
func (k LetterKey) Grain() Name {
	to, _ := cutName(k.address())
	return to
}

// IsReminder reports whether the letter is a reminder, and not a message of Tell.
func (k LetterKey) IsReminder() bool {
	_, reminder := cutName(k.address())
	return reminder != ""
}

// Successor returns the lowest possible key above k.
func (k LetterKey) Successor() LetterKey { return k + "\x00" }

// letterRowsBytes is an upper bound for the rows that add or remove a letter, excluding the names
// in their keys and the letter itself.
const letterRowsBytes = 80

// LetterBytes returns an upper bound for the size of the rows of a letter, or zero for nil.
func LetterBytes(l *wire.Letter) int {
	if l == nil {
		return 0
	}
	keyBytes := len(l.Kind) + len(l.Identity) + len(l.Reminder)
	if l.Reminder != "" {
		keyBytes *= 3
	}
	return proto.Size(l) + keyBytes + letterRowsBytes
}

// CancelBytes returns an upper bound for the bytes that the removal of a reminder takes in a batch.
func CancelBytes(of Name, reminder string) int {
	return 2*(len(of.Kind)+len(of.Identity)+len(reminder)) + letterRowsBytes
}

// Stamp returns the time that [Pending.SetStamp] has stored, or zero.
func (p *Pending) Stamp() uint64 { return numberIn(p.rows.get(stampRow)) }

// SetStamp stores the latest time that a leader has used as a unique number.
func (p *Pending) SetStamp(stamp uint64) { p.put(stampRow, number(stamp)) }

// Enqueue adds a letter with a due time. If that key is taken by another letter for the same grain,
// the new letter gets the next free nanosecond.
func (p *Pending) Enqueue(letter *wire.Letter, due uint64) {
	address := Name{letter.Kind, letter.Identity}.Key() + letter.Reminder
	key := queueRow + number(due) + address
	for p.rows.get(key) != "" {
		due++
		key = queueRow + number(due) + address
	}
	p.PutLetter(LetterKey(key), letter)
	if letter.Reminder != "" {
		p.put(reminderRow+address, key)
	}
}

// PutLetter replaces a letter at its place in the queue.
func (p *Pending) PutLetter(k LetterKey, letter *wire.Letter) {
	p.put(string(k), mustEncode(letter))
	if letter.Failure != nil {
		p.put(failureRow+number(letter.Failure.Number), string(k))
	}
}

// Dequeue removes a letter and returns it, or returns nil if the queue has no such key.
func (p *Pending) Dequeue(k LetterKey) *wire.Letter {
	letter := p.Letter(k)
	if letter == nil {
		return nil
	}
	p.put(string(k), "")
	if letter.Reminder != "" {
		p.put(reminderRow+k.address(), "")
	}
	if letter.Failure != nil {
		p.put(failureRow+number(letter.Failure.Number), "")
	}
	return letter
}

// Letter returns the letter with a key, or nil.
func (p *Pending) Letter(k LetterKey) *wire.Letter {
	value := p.rows.get(string(k))
	if value == "" {
		return nil
	}
	letter := &wire.Letter{}
	mustDecode(value, letter)
	return letter
}

// HasLetter reports whether the queue has a key.
func (p *Pending) HasLetter(k LetterKey) bool { return p.rows.get(string(k)) != "" }

// IsLetterCommitted reports whether the latest version of a letter is committed.
func (p *Pending) IsLetterCommitted(k LetterKey) bool { return p.isCommitted(string(k)) }

// FirstLetter returns the key of the letter that is due first, or the empty key.
func (p *Pending) FirstLetter() LetterKey {
	key, _ := p.rows.first(queueRow, "")
	return LetterKey(key)
}

// Letters yields the key and the encoded size of each letter, from a key on. The loop must not
// write.
func (p *Pending) Letters(from LetterKey) iter.Seq2[LetterKey, int] {
	return p.letters(queueRow, from)
}

// LettersDueAt is like Letters, but yields only the letters that are due at exactly one time.
func (p *Pending) LettersDueAt(due uint64) iter.Seq2[LetterKey, int] {
	return p.letters(queueRow+number(due), "")
}

func (p *Pending) letters(prefix string, from LetterKey) iter.Seq2[LetterKey, int] {
	return func(yield func(LetterKey, int) bool) {
		for key, value := range p.rows.scan(prefix, string(from)) {
			if !yield(LetterKey(key), len(value)) {
				return
			}
		}
	}
}

// Failure returns the key of the letter with failure number n, or the empty key.
func (p *Pending) Failure(n uint64) LetterKey {
	return LetterKey(p.rows.get(failureRow + number(n)))
}

// Failures yields the number and the key of each letter that has failed, in the order of the
// numbers. The loop must not write.
func (p *Pending) Failures() iter.Seq2[uint64, LetterKey] {
	return func(yield func(uint64, LetterKey) bool) {
		for key, value := range p.rows.scan(failureRow, "") {
			if !yield(numberIn(key[len(failureRow):]), LetterKey(value)) {
				return
			}
		}
	}
}

// Reminder returns the key of a grain's reminder, or the empty key.
func (p *Pending) Reminder(of Name, reminder string) LetterKey {
	return LetterKey(p.rows.get(reminderRow + of.Key() + reminder))
}

// Reminders returns the names of a grain's reminders.
func (p *Pending) Reminders(of Name) (names []string) {
	prefix := reminderRow + of.Key()
	for key := range p.rows.scan(prefix, "") {
		names = append(names, key[len(prefix):])
	}
	return names
}

// HasReminders reports whether a grain has a reminder.
func (p *Pending) HasReminders(of Name) bool {
	key, _ := p.rows.first(reminderRow+of.Key(), "")
	return key != ""
}
