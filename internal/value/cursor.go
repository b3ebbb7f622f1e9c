package value

import (
	"context"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/value/codec"
)

// A cursor is a position in the log of one group. It includes the group's ID, because after a
// restore, a recovery or a deletion, the same index means a different command.
//
// Applications store the text of a cursor, so its two forms must not change. Each number has 16
// hexadecimal digits, which reveals most texts that were truncated, for example by a database
// column:
//
//	short, 33 characters:  <group ID>-<index>
//	long, 50 characters:   <group ID>+<index>-<time>
//
// The forms differ in the first separator, so that a column of 33 characters cannot turn a long
// cursor into a short one.
//
// If all volumes are rolled back, a group keeps its ID, and issues indices and even terms again.
// The long form therefore identifies a command: it has the command's index, and its time in
// nanoseconds since 1970, which is not zero. The long cursor of a state is the cursor of its last
// command. A state whose last command is not known has a short cursor.
//
// Both forms are accepted. Only the short one is issued, because release 0.12 rejects the long one.
type cursor struct {
	// group is Status.GroupId. It is zero if the members have not reported it.
	group uint64
	index raft.Index
	// time is zero in a short cursor.
	time int64
	// isOfAnyGroup marks a bare index, which is valid in every group and has no text form.
	isOfAnyGroup bool
}

const (
	shortCursorBytes = 16 + 1 + 16
	longCursorBytes  = shortCursorBytes + 1 + 16
)

// parseCursor parses the text of a cursor. The empty text means the beginning of any group.
func parseCursor(text string) (cursor, error) {
	if text == "" {
		return cursor{isOfAnyGroup: true}, nil
	}
	isShort := len(text) == shortCursorBytes && text[16] == '-'
	isLong := len(text) == longCursorBytes && text[16] == '+' && text[shortCursorBytes] == '-'
	isValid := isShort || isLong
	var numbers [3]uint64
	for k := 0; isValid && 17*k < len(text); k++ {
		var err error
		numbers[k], err = strconv.ParseUint(text[17*k:][:16], 16, 64)
		isValid = err == nil && (isShort || numbers[k] != 0)
	}
	if !isValid {
		return cursor{}, fmt.Errorf("invalid cursor %.64q: pass an unchanged Applied.Cursor or "+
			"Record.Cursor, or the empty string for the group's beginning; for an index, "+
			"use SubscribeAfter", text)
	}
	return cursor{group: numbers[0], index: raft.Index(numbers[1]), time: int64(numbers[2])}, nil
}

// String returns the short form.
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

// checkCommand returns an error unless the group's log has the command that a long cursor
// identifies. The cursor must belong to the group. s is from a member that has reached its index.
//
// That member still knows the times of its newest command and of the last one that it has lost.
// Otherwise checkCommand reads the command from any history, as members of all releases allow. If
// no history has the command, nothing rules out a rollback, so the result is a gap.
func (c cursor) checkCommand(ctx context.Context, s historyStatus, members *reader) error {
	isAt := func(p hooks.Position) bool { return p.Index == c.index && p.Time == c.time }
	if c.time == 0 || isAt(s.Outline.End) || isAt(s.Outline.Loss.Through) {
		return nil
	}
	rolledBack := startError(fmt.Sprintf("the group no longer has the cursor's command at index "+
		"%d, so its volumes were rolled back", c.index))
	if s.HasOutline && s.Outline.End.Index < c.index { // the entry is not a command
		return rolledBack
	}
	return members.followHistory(ctx, c.group, c.index-1, c.index, codec.OriginUnknown,
		func(a *hooks.Applied, _ codec.Origin) error {
			if !isAt(hooks.PositionOf(a.Command)) {
				return rolledBack
			}
			return nil
		})
}

// cursorTexts formats cursors into shared blocks, so that many texts need only one allocation. The
// zero value is ready to use.
type cursorTexts struct{ block strings.Builder }

// cursorBlockBytes is the size of a block. A subscriber that keeps one cursor keeps its whole block
// in memory.
const cursorBlockBytes = 512

func (t *cursorTexts) of(c cursor) string {
	if t.block.Cap()-t.block.Len() < shortCursorBytes {
		t.block.Reset()
		t.block.Grow(cursorBlockBytes)
	}
	var text [shortCursorBytes]byte
	t.block.Write(c.appendTo(text[:0]))
	return t.block.String()[t.block.Len()-shortCursorBytes:]
}
