package store

import (
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
)

// OverdraftLevelMax is the highest value of a letter's OverdraftLevel that is counted separately.
const OverdraftLevelMax = 8

// overdraftLevelField is the protobuf field number of wire.Letter.OverdraftLevel.
const overdraftLevelField = 8

// overdrafts contains the total size of the letters of each level.
type overdrafts struct{ queue, outboxes [OverdraftLevelMax + 1]int64 }

// add counts a row if sign is 1, and uncounts it if sign is -1.
func (o *overdrafts) add(key, value string, sign int64) {
	switch {
	case strings.HasPrefix(key, queueRow):
		o.queue[overdraftLevelIn(value)] += sign * int64(len(value))
	case strings.HasPrefix(key, outboxRow):
		o.outboxes[overdraftLevelIn(value)] += sign * int64(len(value))
	}
}

// overdraftLevelIn returns the overdraft level of an encoded letter. Every replica calls it for
// every letter, so it skips the other fields without decoding or copying them.
func overdraftLevelIn(letter string) uint32 {
	for letter != "" {
		tag, rest := cutVarint(letter)
		value, rest := cutVarint(rest)
		switch field, kind := protowire.DecodeTag(tag); {
		case kind == protowire.VarintType && field == overdraftLevelField:
			return uint32(min(value, OverdraftLevelMax))
		case kind == protowire.VarintType:
			letter = rest
		case kind == protowire.BytesType && value <= uint64(len(rest)):
			letter = rest[value:]
		default:
			return 0
		}
	}
	return 0
}

// OverdraftBytes returns the size of the letters of a level, in the queue and in the outboxes.
func (p *Pending) OverdraftBytes(level uint32) (queue, outboxes int64) {
	level = min(level, OverdraftLevelMax)
	return p.overdrafts.queue[level], p.overdrafts.outboxes[level]
}
