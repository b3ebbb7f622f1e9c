package store

import "strings"

const (
	// rowMemoryBytes is about the memory that a row needs besides its key and its value.
	rowMemoryBytes = 64
	// placeMemoryBytes estimates the memory for a state's place (its location in a scratch file), plus
	// one outdated place that compaction has not removed yet.
	placeMemoryBytes = 112
)

// Counts summarizes the rows of a table.
type Counts struct {
	// Bytes estimates the memory that all rows would need without scratch files. MemoryBytes
	// estimates the memory that they actually need. OnDiskBytes is the size of the live states in
	// scratch files.
	Bytes, MemoryBytes, OnDiskBytes int64
	// Grains is the number of grains that have a state. StateMemoryBytes is the part of MemoryBytes
	// that those states take.
	Grains, StateMemoryBytes int64
	// Messages is the number of messages of Tell in the queue and in the outboxes. QueuedBytes and
	// OutboxBytes are their sizes. None of these includes reminders.
	Messages, QueuedBytes, OutboxBytes int64
	// OutcomeBytes is the size of the stored outcomes of calls.
	OutcomeBytes int64

	overdrafts overdrafts
	// movableBytes is the size of the states in memory that could be in scratch files.
	movableBytes int64
}

// SavedBytes returns the memory that scratch files save for a state of this size.
func SavedBytes(stateBytes int) int {
	if stateBytes < movedBytesMin {
		return 0
	}
	return stateBytes - placeMemoryBytes
}

// add counts a row if sign is 1, and uncounts it if sign is -1. It ignores an empty value.
func (c *Counts) add(key string, v value, sign int64) {
	if v == (value{}) {
		return
	}
	bytes := sign * int64(len(key)+v.size()+rowMemoryBytes)
	c.Bytes += bytes
	memoryBytes := sign * int64(len(key)+len(v.text)+rowMemoryBytes)
	if v.place != nil {
		memoryBytes += sign * placeMemoryBytes
		c.OnDiskBytes += sign * int64(v.size())
	} else if (row{key, v}).isMovable() {
		c.movableBytes += sign * int64(v.size())
	}
	c.MemoryBytes += memoryBytes
	c.overdrafts.add(key, v.text, sign)
	switch {
	case isCallKey(key):
		c.OutcomeBytes += bytes
	case isStateKey(key):
		c.Grains += sign
		c.StateMemoryBytes += memoryBytes
	case strings.HasPrefix(key, outboxRow):
		c.Messages += sign
		c.OutboxBytes += bytes
	case strings.HasPrefix(key, queueRow) && !LetterKey(key).IsReminder():
		c.Messages += sign
		c.QueuedBytes += bytes
	}
}
