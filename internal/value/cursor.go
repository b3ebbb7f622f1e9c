package value

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"strings"

	raft "example.com/raftactor/actor"
)

// A cursor is a position in the log of one group. After a restore, a recovery or a deletion, the
// group has another id, and the same index means another command.
//
// Programs store the text of a cursor, so its form is frozen: the id, a hyphen and the index, each
// number with 16 hexadecimal digits. The fixed length exposes a text that a column has cut short.
type cursor struct {
	// group is Status.GroupId. It is zero if the members have not named it.
	group uint64
	index raft.Index
	// isOfAnyGroup marks a bare index, which has no text.
	isOfAnyGroup bool
}

const cursorBytes = 16 + 1 + 16

// parseCursor returns the cursor of a text. The empty one is the beginning of any group.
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
	return cursor{}, fmt.Errorf("invalid cursor %.64q: pass an unchanged Applied.Cursor, or the "+
		"empty string for the group's beginning; for an index, use SubscribeAfter", text)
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

// checkGroup returns an error unless the cursor is of a subscriber's group.
//
// Release 0.7 gave the id zero to subscribers that started with their group. No earlier history can
// have led to a group that has begun empty, unless it was deleted, so it accepts such a cursor.
func (c cursor) checkGroup(to *subscriber) error {
	switch {
	case c.isOf(to.groupID):
		return nil
	case c.group == 0 && to.groupID == to.bootstrappedID:
		to.cursorWarning.Do(func() {
			to.cfg.Logger().Warn("accepted a cursor of release 0.7 that names no group: if the "+
				"group was wiped since, the subscriber skips commands, so rebuild its data",
				"cursor", c.String(), "subscriber", to.actor)
		})
		return nil
	case c.group == 0:
		return startError(fmt.Sprintf("the cursor names no group, and this one may have been "+
			"restored, recovered or imported since (if not, SubscribeAfter continues at index %d)",
			c.index))
	}
	return startError(fmt.Sprintf("the cursor is of another group (ID %016x, not %016x), perhaps "+
		"from before this one was restored, recovered or bootstrapped again", c.group, to.groupID))
}

// cursorTexts makes the texts of many cursors with one allocation. The zero value is ready.
type cursorTexts struct{ block strings.Builder }

// cursorBlockBytes is also the memory that a subscriber holds by keeping one cursor.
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
