package node

import (
	"fmt"
	"math"
	"regexp"
)

// ID identifies a member within its group. The first valid ID is 1.
type ID uint64

// None means no member: no vote, or no known leader.
const None ID = 0

// Term is a period with at most one leader. It never decreases on a member.
type Term uint64

// Index is a position in the log. The first entry has index 1.
type Index uint64

// Limits for terms and indexes in messages. The node rejects higher ones, so that term+1 and
// index+1 never overflow.
const (
	TermMax  Term  = 1 << 62
	IndexMax Index = 1 << 62
)

// termJumpMax is the maximum difference between the term of a message and that of the receiver. So
// one faulty message cannot use up all terms.
const termJumpMax = 1 << 40

// Incarnation identifies a generation of a member's storage. A member has a new incarnation if its
// storage starts empty, or lacks data that the member has acknowledged. The votes and
// acknowledgements of the old incarnation do not count for the new one. Zero means unknown.
type Incarnation uint64

// Start identifies one opening of a member's storage within an incarnation, typically one run of
// the process. The upper half is the number of the start, and the lower half is random. This lets
// the other members recognise a member that uses a copy of its storage or an old backup: its start
// is older than the newest known one, or has the same number and a different random part. Zero
// means unknown.
type Start uint64

// NewStart combines the number of a start with a random value.
func NewStart(number, random uint32) Start { return Start(number)<<32 | Start(random) }

// Number returns the number of the start.
func (s Start) Number() uint32 { return uint32(s >> 32) }

// Unlimited disables a limit of [Config].
const Unlimited = math.MaxInt

// EntryKind is the kind of an entry.
type EntryKind uint8

const (
	// EntryCommand contains a command of the application.
	EntryCommand EntryKind = iota + 1
	// EntryEmpty contains nothing. A new leader appends one, since only an entry of its own term
	// can commit entries of earlier terms (§3.6.2, §6.4).
	EntryEmpty
	// EntryConfiguration contains an encoded [Configuration].
	EntryConfiguration
)

func (k EntryKind) String() string {
	return enumName("kind", uint8(k), "", "command", "empty", "configuration")
}

// Entry is an entry of the replicated log. It is immutable, including Data.
type Entry struct {
	Index Index
	Term  Term
	// Time is the leader's clock when it appended the entry, in nanoseconds since 1970, UTC. It
	// never decreases from one entry to the next.
	Time int64
	Kind EntryKind
	Data []byte
}

// entryBytesOverhead is added to the size of each entry, so that many empty commands reach a limit,
// too.
const entryBytesOverhead = 32

// bytes returns the size of the entry for limits in bytes.
func (e *Entry) bytes() int { return len(e.Data) + entryBytesOverhead }

// IsGroupName reports whether a name has 1 to 128 letters, digits, '.', '_' and '-', and no '.' at
// the start. Such a name is safe in the names of files and actors.
func IsGroupName(name string) bool { return groupName.MatchString(name) }

var groupName = regexp.MustCompile(`^[A-Za-z0-9_-][A-Za-z0-9._-]{0,127}$`)

// EntriesBytes returns the size of entries for limits in bytes.
func EntriesBytes(entries []Entry) int {
	bytes := len(entries) * entryBytesOverhead
	for i := range entries {
		bytes += len(entries[i].Data)
	}
	return bytes
}

// HardState is the durable state of a member besides its log (§3.8).
type HardState struct {
	Term Term
	// Vote is the candidate for which this member has voted in Term, or None.
	Vote ID
	// VoteIncarnation is the candidate's incarnation. A different incarnation counts as a different
	// candidate.
	VoteIncarnation Incarnation
}

// Role is the current role of a member.
type Role uint8

const (
	// Follower replies to requests and waits for a leader.
	Follower Role = iota
	// PreCandidate asks whether it could win an election, without increasing its term (§9.6).
	PreCandidate
	// Candidate requests votes.
	Candidate
	// Leader accepts proposals and replicates them.
	Leader
)

func (r Role) String() string {
	return enumName("role", uint8(r), "follower", "pre-candidate", "candidate", "leader")
}

// SnapshotMeta describes a snapshot. The node never sees the data.
type SnapshotMeta struct {
	// Index, Term and Time describe the last entry that the snapshot covers. Index is zero if there
	// is no snapshot.
	Index Index
	Term  Term
	Time  int64
	// Configuration is in effect at Index. ConfigurationIndex is the index of its entry.
	Configuration      Configuration
	ConfigurationIndex Index
	// Handle identifies the data for the driver.
	Handle any
}

// enumName returns the name of a value, or kind(value) if it has none.
func enumName(kind string, value uint8, names ...string) string {
	if int(value) < len(names) && names[value] != "" {
		return names[value]
	}
	return fmt.Sprintf("%s(%d)", kind, value)
}
