package link

import (
	"encoding/binary"
	"errors"
	"slices"

	"example.com/raftactor/node"
)

// errMalformed matches every error about received bytes that are no frame.
var errMalformed = errors.New("malformed frame")

// A coder encodes values, or decodes them. So one function describes the fields of a type for both
// directions, in the order of PROTOCOL.md.
//
// Fields may be added at the end of a section. A decoder skips those that it does not know, and
// decodes missing ones as zero.
type coder struct {
	decodes bool
	// data is the output of an encoder, or the rest of a decoder's input.
	data []byte
	// failed: the input is malformed. All further fields are zero.
	failed bool
	parts  int // decoded ones
}

// A section is a part of a frame that starts with its length.
type section struct {
	start int    // of an encoder's section
	rest  []byte // a decoder's input after the section
}

// begin begins a section, and end ends it.
func (c *coder) begin() section {
	if !c.decodes {
		c.data = append(c.data, 0, 0, 0, 0)
		return section{start: len(c.data)}
	}
	var length uint32
	if len(c.data) >= 4 {
		length = binary.LittleEndian.Uint32(c.data)
		c.data = c.data[4:]
	} else {
		c.fail()
	}
	if uint64(length) > uint64(len(c.data)) {
		c.fail()
		length = 0
	}
	s := section{rest: c.data[length:]}
	c.data = c.data[:length:length]
	return s
}

func (c *coder) end(s section) {
	if c.decodes {
		c.data = s.rest
		return
	}
	binary.LittleEndian.PutUint32(c.data[s.start-4:], uint32(len(c.data)-s.start))
}

func (c *coder) fail() { c.failed, c.data = true, nil }

// uvarint is for small numbers, and fixed for random ones.
func uvarint[T ~uint64 | ~uint32 | ~uint8](c *coder, v *T) {
	if !c.decodes {
		c.data = binary.AppendUvarint(c.data, uint64(*v))
		return
	}
	*v = 0
	if len(c.data) == 0 {
		return
	}
	value, n := binary.Uvarint(c.data)
	if n <= 0 || value > uint64(^T(0)) {
		c.fail()
		return
	}
	*v, c.data = T(value), c.data[n:]
}

func fixed[T ~uint64](c *coder, v *T) {
	switch {
	case !c.decodes:
		c.data = binary.LittleEndian.AppendUint64(c.data, uint64(*v))
	case len(c.data) == 0:
		*v = 0
	case len(c.data) < 8:
		*v = 0
		c.fail()
	default:
		*v, c.data = T(binary.LittleEndian.Uint64(c.data)), c.data[8:]
	}
}

func (c *coder) int(v *int64) {
	u := uint64(*v)
	uvarint(c, &u)
	*v = int64(u)
}

// size codes an integer that is not negative.
func (c *coder) size(v *int64) {
	if c.int(v); *v < 0 {
		*v = 0
		c.fail()
	}
}

func (c *coder) bool(v *bool) {
	var u uint8
	if *v {
		u = 1
	}
	uvarint(c, &u)
	*v = u != 0
}

// bytes decodes a slice of the input.
func (c *coder) bytes(v *[]byte) {
	length := uint64(len(*v))
	uvarint(c, &length)
	switch {
	case !c.decodes:
		c.data = append(c.data, *v...)
	case length > uint64(len(c.data)):
		*v = nil
		c.fail()
	default:
		*v, c.data = c.data[:length:length], c.data[length:]
	}
}

func (c *coder) string(v *string) {
	if !c.decodes {
		c.data = binary.AppendUvarint(c.data, uint64(len(*v)))
		c.data = append(c.data, *v...)
		return
	}
	var b []byte
	c.bytes(&b)
	*v = string(b)
}

// The kinds of messages between members. PROTOCOL.md has the numbers.
var newMessage = [...]func() node.Message{
	1:  func() node.Message { return new(node.PreVote) },
	2:  func() node.Message { return new(node.PreVoteReply) },
	3:  func() node.Message { return new(node.RequestVote) },
	4:  func() node.Message { return new(node.RequestVoteReply) },
	5:  func() node.Message { return new(node.AppendEntries) },
	6:  func() node.Message { return new(node.AppendEntriesReply) },
	7:  func() node.Message { return new(node.Heartbeat) },
	8:  func() node.Message { return new(node.HeartbeatReply) },
	9:  func() node.Message { return new(node.InstallSnapshot) },
	10: func() node.Message { return new(node.InstallSnapshotReply) },
	11: func() node.Message { return new(node.TimeoutNow) },
	12: func() node.Message { return new(node.ReadIndexRequest) },
	13: func() node.Message { return new(node.ReadIndexReply) },
}

// message codes the fields of a message, and returns its kind.
func (c *coder) message(m node.Message) (kind uint8) {
	h := m.Head()
	uvarint(c, &h.Term)
	fixed(c, &h.FromIncarnation)
	fixed(c, &h.FromStart)
	fixed(c, &h.ToIncarnation)
	fixed(c, &h.ToStart)
	fixed(c, &h.Group)
	switch m := m.(type) {
	case *node.PreVote:
		uvarint(c, &m.Round)
		uvarint(c, &m.CampaignTerm)
		uvarint(c, &m.LastIndex)
		uvarint(c, &m.LastTerm)
		return 1
	case *node.PreVoteReply:
		uvarint(c, &m.Round)
		c.bool(&m.Granted)
		return 2
	case *node.RequestVote:
		uvarint(c, &m.LastIndex)
		uvarint(c, &m.LastTerm)
		uvarint(c, &m.Transfer)
		return 3
	case *node.RequestVoteReply:
		c.bool(&m.Granted)
		return 4
	case *node.AppendEntries:
		uvarint(c, &m.PrevIndex)
		uvarint(c, &m.PrevTerm)
		uvarint(c, &m.Commit)
		c.entries(m)
		return 5
	case *node.AppendEntriesReply:
		c.bool(&m.Success)
		uvarint(c, &m.Match)
		uvarint(c, &m.Rejected)
		uvarint(c, &m.HintIndex)
		uvarint(c, &m.HintTerm)
		uvarint(c, &m.Commit)
		return 6
	case *node.Heartbeat:
		uvarint(c, &m.Round)
		uvarint(c, &m.Commit)
		uvarint(c, &m.Match)
		uvarint(c, &m.Pause)
		return 7
	case *node.HeartbeatReply:
		uvarint(c, &m.Round)
		uvarint(c, &m.Commit)
		uvarint(c, &m.Version)
		return 8
	case *node.InstallSnapshot:
		c.snapshotMeta(&m.Meta)
		return 9
	case *node.InstallSnapshotReply:
		uvarint(c, &m.Match)
		return 10
	case *node.TimeoutNow:
		uvarint(c, &m.Transfer)
		uvarint(c, &m.LastIndex)
		return 11
	case *node.ReadIndexRequest:
		uvarint(c, &m.Batch)
		return 12
	case *node.ReadIndexReply:
		uvarint(c, &m.Batch)
		uvarint(c, &m.Index)
		return 13
	default:
		panic("link: unknown kind of message") // node has added one
	}
}

// entries codes the entries of a message. Their terms and times are differences to the entry
// before. Decoded entries share one copy of their data, since a log keeps them for long, and the
// buffer of the connection is reused.
func (c *coder) entries(m *node.AppendEntries) {
	count := uint64(len(m.Entries))
	uvarint(c, &count)
	if c.decodes {
		if count > uint64(len(c.data)/entryBytesMin) {
			c.fail()
			return
		}
		m.Entries, c.data = make([]node.Entry, count), slices.Clone(c.data)
	}
	index, term, time := m.PrevIndex, m.PrevTerm, int64(0)
	for i := range m.Entries {
		e := &m.Entries[i]
		index++
		laterTerm, laterTime := e.Term-term, e.Time-time
		uvarint(c, &laterTerm)
		c.int(&laterTime)
		if c.decodes {
			e.Index, e.Term, e.Time = index, term+laterTerm, time+laterTime
		}
		uvarint(c, &e.Kind)
		c.bytes(&e.Data)
		term, time = e.Term, e.Time
	}
}

// entryBytesMin is the size of the smallest encoded entry. It limits the memory for a number of
// entries that a peer names.
const entryBytesMin = 4

func (c *coder) snapshotMeta(m *node.SnapshotMeta) {
	uvarint(c, &m.Index)
	uvarint(c, &m.Term)
	c.int(&m.Time)
	uvarint(c, &m.ConfigurationIndex)
	var configuration []byte
	if !c.decodes {
		configuration = m.Configuration.Encode()
	}
	c.bytes(&configuration)
	if c.decodes && !c.failed {
		var err error
		if m.Configuration, err = node.DecodeConfiguration(configuration); err != nil {
			c.fail()
		}
	}
}

func (c *coder) chunk(k *node.SnapshotChunk) {
	if c.decodes {
		k.Snapshot = new(node.InstallSnapshot)
	}
	s := c.begin()
	c.message(k.Snapshot)
	c.end(s)
	uvarint(c, &k.Transfer)
	c.size(&k.Offset)
	c.size(&k.Size)
	uvarint(c, &k.Checksum)
	c.bytes(&k.Data)
	if c.decodes {
		k.Data = slices.Clone(k.Data)
	}
}

func (c *coder) ack(a *node.SnapshotAck) {
	uvarint(c, &a.Transfer)
	c.size(&a.Received)
	c.bool(&a.Done)
	c.bool(&a.Failed)
}

func (c *coder) checksum(s *node.ResultChecksum) {
	fixed(c, &s.Group)
	fixed(c, &s.Incarnation)
	uvarint(c, &s.Program)
	uvarint(c, &s.First)
	uvarint(c, &s.Last)
	uvarint(c, &s.Checksum)
}
