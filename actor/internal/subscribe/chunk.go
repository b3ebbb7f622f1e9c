package subscribe

import (
	"slices"
	"sort"
	"time"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A chunk contains the commands in the range [lo, hi) of the log.
type chunk struct {
	lo, hi   node.Index
	commands []machine.Command // aliases the log, whose data is immutable
	group    uint64
	// copies contains a copy of the data of each command that was sent. All subscribers share it.
	copies [][]byte

	// copied caches the messages that were built last, for the commands from position first on.
	// Subscribers that have received the same number of messages need identical messages, and share
	// them.
	copied []raftpb.Applied
	first  int
}

// fill sets the commands of the entries. It returns an error if an entry is invalid.
func (c *chunk) fill(m *LogChunk) error {
	c.lo, c.hi = m.From+1, m.From+1
	if n := len(m.Entries); n > 0 {
		c.lo, c.hi = m.Entries[0].Index, m.Entries[n-1].Index+1
	}
	c.commands, c.copied = c.commands[:0], nil
	suppressed := m.Suppressed
	for i := range m.Entries {
		e := &m.Entries[i]
		for len(suppressed) > 0 && suppressed[0] < e.Index {
			suppressed = suppressed[1:]
		}
		if e.Kind != node.EntryCommand || (len(suppressed) > 0 && suppressed[0] == e.Index) {
			continue
		}
		f, err := session.Decode(e.Data)
		if err != nil {
			return err
		}
		if f.Kind != session.KindOpenSession {
			c.commands = append(c.commands, machine.Command{
				Index: e.Index, Term: e.Term,
				Time: time.Unix(0, e.Time).UTC(), Data: f.Data, Version: m.Versions.At(e.Index),
			})
		}
	}
	c.copies = append(c.copies[:0], make([][]byte, len(c.commands))...)
	return nil
}

// messages returns the messages for the commands at the positions [first, end). They are for
// subscribers that have received number messages, the last of which had the index previous.
func (c *chunk) messages(first, end int, previous node.Index, number uint64) []raftpb.Applied {
	count := end - first
	if count <= len(c.copied) && c.first == first && (count == 0 ||
		(c.copied[0].PreviousIndex == uint64(previous) && c.copied[0].Number == number+1)) {
		return c.copied[:count]
	}
	c.copied, c.first = make([]raftpb.Applied, count), first
	size := 0
	for k := first; k < end; k++ {
		size += len(c.commands[k].Data) - len(c.copies[k])
	}
	data := make([]byte, 0, size) // the log keeps the originals
	for k := range c.copied {
		command, m := &c.commands[first+k], &c.copied[k]
		number++
		if from := len(data); c.copies[first+k] == nil {
			data = append(data, command.Data...)
			c.copies[first+k] = slices.Clip(data[from:])
		}
		m.Index, m.Term, m.Command = uint64(command.Index), uint64(command.Term), c.copies[first+k]
		m.TimeUnixNano, m.GroupId, m.Version = command.Time.UnixNano(), c.group, command.Version
		m.PreviousIndex, m.Number = uint64(previous), number
		previous = command.Index
	}
	return c.copied
}

// clear drops the commands, and keeps the memory of the chunk.
func (c *chunk) clear() {
	clear(c.commands)
	clear(c.copies)
	c.copied = nil
}

func (c *chunk) contains(index node.Index) bool { return c.lo <= index && index < c.hi }

// search returns the first command at or after an index.
func (c *chunk) search(index node.Index) int {
	return sort.Search(len(c.commands), func(i int) bool { return c.commands[i].Index >= index })
}

// LogRequest requests applied entries from an index on. It replaces an earlier one.
type LogRequest struct{ From node.Index }

// LogChunk is a part of the log for the hub. It passes through the applier, which marks duplicates.
type LogChunk struct {
	// From is copied from the LogRequest that the chunk answers, or is zero.
	From    node.Index
	Entries []node.Entry
	// Suppressed are the indices of duplicates, in ascending order. The state machine has not
	// applied them.
	Suppressed []node.Index
	Versions   Versions
	// First is the first index in the log, if it has changed.
	First node.Index
	// Gap is a range of the log without commands. A subscriber misses nothing if that range was
	// compacted.
	Gap Gap
}

// A Gap is the range [Lo, Hi) of the log, which contains no commands for the state machine, but for
// example the entries of elections.
type Gap struct{ Lo, Hi node.Index }

func (g Gap) covers(lo, hi node.Index) bool { return g.Lo <= lo && hi <= g.Hi }

// IgnoreDeadLetterLogging keeps the message out of Proto.Actor's logs.
func (*LogChunk) IgnoreDeadLetterLogging() {}
