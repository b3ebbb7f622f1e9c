package store

import "strings"

// rowMemoryBytes is about the memory that a row needs besides its key and its value.
const rowMemoryBytes = 64

// Counts summarizes the rows of a table.
type Counts struct {
	// Bytes is about the memory of all rows.
	Bytes int64
	// Grains is the number of grains that have a state.
	Grains int64
	// Messages is the number of messages of Tell in the queue and in the outboxes. QueuedBytes and
	// OutboxBytes are their sizes. None of these includes reminders.
	Messages, QueuedBytes, OutboxBytes int64

	overdrafts overdrafts
}

// add counts a row if sign is 1, and uncounts it if sign is -1. It ignores an empty value.
func (c *Counts) add(key, value string, sign int64) {
	if value == "" {
		return
	}
	bytes := sign * int64(len(key)+len(value)+rowMemoryBytes)
	c.Bytes += bytes
	c.overdrafts.add(key, value, sign)
	switch {
	case strings.HasPrefix(key, stateRow):
		c.Grains += sign
	case strings.HasPrefix(key, outboxRow):
		c.Messages += sign
		c.OutboxBytes += bytes
	case strings.HasPrefix(key, queueRow) && !LetterKey(key).IsReminder():
		c.Messages += sign
		c.QueuedBytes += bytes
	}
}
