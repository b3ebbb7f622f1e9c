package value

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"strings"

	raft "example.com/raftactor/actor"
)

// A cursor is a position in the log of one group. It includes the group's ID, because after a
// restore, a recovery or a deletion, the same index means a different command.
//
// Applications store the text of a cursor, so its format must not change: the ID, a hyphen and the
// index, each number with 16 hexadecimal digits. The fixed length reveals a text that was
// truncated, for example by a database column.
type cursor struct {
	// group is Status.GroupId. It is zero if the members have not reported it.
	group uint64
	index raft.Index
	// isOfAnyGroup marks a bare index, which is valid in every group and has no text form.
	isOfAnyGroup bool
}

const cursorBytes = 16 + 1 + 16

// parseCursor parses the text of a cursor. The empty text means the beginning of any group.
func parseCursor(text string) (cursor, error) {
	if text == "" {
		return cursor{isOfAnyGroup: true}, nil
	}
	if len(text) == cursorBytes && text[16] == '-' {
		if b, err := hex.DecodeString(text[:16] + text[17:]); err == nil {
			group, index := binary.BigEndian.Uint64(b), binary.BigEndian.Uint64(b[8:])
			return cursor{group: group, index: raft.Index(index)}, nil
		}
	}
	return cursor{}, fmt.Errorf("invalid cursor %.64q: pass an unchanged Applied.Cursor or "+
		"Record.Cursor, or the empty string for the group's beginning; for an index, "+
		"use SubscribeAfter", text)
}

func (c cursor) String() string { return string(c.appendTo(nil)) }

func (c cursor) appendTo(text []byte) []byte {
	var numbers [16]byte
	binary.BigEndian.PutUint64(numbers[:], c.group)
	binary.BigEndian.PutUint64(numbers[8:], uint64(c.index))
	text = append(hex.AppendEncode(text, numbers[:8]), '-')
	return hex.AppendEncode(text, numbers[8:])
}

// isOf reports whether a subscription can resume at the cursor in the group with this id.
func (c cursor) isOf(group uint64) bool { return c.isOfAnyGroup || c.group == group }

// checkGroup returns an error unless the cursor belongs to the subscriber's group.
//
// Release 0.7 gave cursors with the group ID zero to subscribers that started together with their
// group. checkGroup accepts these cursors if the group was bootstrapped empty. The cursor then
// cannot come from an earlier group, unless a group of the same name was deleted.
func (c cursor) checkGroup(to *subscriber) error {
	switch {
	case c.isOf(to.groupID):
		return nil
	case c.group == 0 && to.groupID == to.bootstrappedID:
		to.cursorWarning.Do(func() {
			to.cfg.Logger().Warn("accepted a cursor of release 0.7 that names no group: if the "+
				"group was wiped since, the subscriber skips commands, so rebuild its data",
				"cursor", c.String(), "subscriber", to.name)
		})
		return nil
	case c.group == 0:
		return startError(fmt.Sprintf("the cursor names no group, and this one may have been "+
			"restored, recovered or imported since (if not, SubscribeAfter continues at index %d)",
			c.index))
	}
	return startError(fmt.Sprintf("the cursor is of another group (ID %016x, not %016x), perhaps "+
		"from before this one was %s", c.group, to.groupID, replacements))
}

// cursorTexts formats cursors into shared blocks, so that many texts need only one allocation. The
// zero value is ready to use.
type cursorTexts struct{ block strings.Builder }

// cursorBlockBytes is the size of a block. A subscriber that keeps one cursor keeps its whole block
// in memory.
const cursorBlockBytes = 512

func (t *cursorTexts) of(c cursor) string {
	if t.block.Cap()-t.block.Len() < cursorBytes {
		t.block.Reset()
		t.block.Grow(cursorBlockBytes)
	}
	var text [cursorBytes]byte
	t.block.Write(c.appendTo(text[:0]))
	return t.block.String()[t.block.Len()-cursorBytes:]
}
