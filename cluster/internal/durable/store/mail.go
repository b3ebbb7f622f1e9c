package store

import (
	"iter"

	"example.com/raftactor/cluster/internal/durable/wire"
)

// AddMail adds a letter to the outbox for a partition, and returns its encoded size. The number n
// must be above the numbers of all earlier letters.
func (p *Pending) AddMail(to int, n uint64, letter *wire.Letter) (bytes int) {
	value := mustEncode(letter)
	p.put(outboxRow+number(to)+number(n), value)
	return len(value)
}

// RemoveMail removes a letter from the outbox for a partition.
func (p *Pending) RemoveMail(to int, n uint64) { p.put(outboxRow+number(to)+number(n), "") }

// An OutboxEntry describes a letter for another partition.
type OutboxEntry struct {
	// To is that partition, and Bytes is the encoded size of the letter.
	To, Bytes      int
	OverdraftLevel uint32
}

// Outboxes yields the letters in all outboxes.
func (p *Pending) Outboxes() iter.Seq[OutboxEntry] {
	return func(yield func(OutboxEntry) bool) {
		for key, letter := range p.rows.scan(outboxRow, "") {
			to := int(numberIn(key[len(outboxRow):]))
			if !yield(OutboxEntry{to, len(letter), overdraftLevelIn(letter)}) {
				return
			}
		}
	}
}

// FirstMail returns the lowest number in the outbox for a partition, unless that outbox is empty.
func (p *Pending) FirstMail(to int) (n uint64, ok bool) {
	prefix := outboxRow + number(to)
	if key, _ := p.rows.first(prefix, ""); key != "" {
		return numberIn(key[len(prefix):]), true
	}
	return 0, false
}

// Mail returns the committed letters for a partition whose numbers are above after. It stops after
// the letter with which their size reaches bytesMax. The caller sets the sender.
func (t *Table) Mail(to int, after uint64, bytesMax int) *wire.Mail {
	t.mu.Lock()
	defer t.mu.Unlock()
	mail, prefix := &wire.Mail{}, outboxRow+number(to)
	for key, letter := range t.rows.scan(prefix, prefix+number(after+1)) {
		mail.Numbers = append(mail.Numbers, numberIn(key[len(prefix):]))
		mail.Letters = append(mail.Letters, []byte(letter))
		if bytesMax -= len(letter); bytesMax <= 0 {
			break
		}
	}
	return mail
}

// Received returns the highest number of the letters from a partition, or zero.
func (p *Pending) Received(from uint32) uint64 {
	return numberIn(p.rows.get(receivedRow + number(from)))
}

// SetReceived stores the highest number of the letters from a partition.
func (p *Pending) SetReceived(from uint32, n uint64) { p.put(receivedRow+number(from), number(n)) }

// HeldUntil returns the time until which the partition rejects mail because of a backup, or zero.
func (t *Table) HeldUntil() uint64 { return numberIn(t.get(holdRow)) }
