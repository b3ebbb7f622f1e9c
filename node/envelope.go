package node

// PeerEnvelope contains the messages and forwarded requests of one turn from one member to another,
// or a chunk of a snapshot.
type PeerEnvelope struct {
	Group    string
	From, To ID
	// FromAddress is the sender's address, if there is one. The receiver's transport sets it.
	FromAddress string
	Messages    []Message
	// Forwards are requests for the leader.
	Forwards []ForwardedRequest
	// Chunk is a part of a snapshot, and Ack the reply to one. Both may be nil.
	Chunk *SnapshotChunk
	Ack   *SnapshotAck
	// Checksum covers the results of a block of commands. It may be nil.
	Checksum *ResultChecksum
	// Room is a report of free disk space, or a request for one. It may be nil.
	Room *DiskRoom
	// Stopped reports that From was stopped, or that its process has ended. The transport creates
	// this envelope, and delivers it after all others from From. A member that is merely silent
	// must not be reported as stopped.
	Stopped bool
}

// IgnoreDeadLetterLogging keeps the envelope out of Proto.Actor's logs.
func (*PeerEnvelope) IgnoreDeadLetterLogging() {}

// DiskRoom is a follower's report of its free disk space for commands, or the leader's request for
// a report. If the leader sends it without WantedBytes, IsFull reports whether the leader is
// rejecting commands. If a transport drops these messages, the leader also accepts commands that
// its followers cannot store.
type DiskRoom struct {
	// WantedBytes is the size of a command that the leader could not accept, or zero in a report.
	WantedBytes int64
	// FreeBytes is the size of the commands that the follower can accept.
	FreeBytes int64
	// HasDropped reports that the follower has dropped entries or a snapshot, and is waiting for
	// disk space.
	HasDropped bool
	// IsFull reports that the follower's store cannot free the requested space.
	IsFull bool
}

// A ForwardedRequest is a request that a follower forwards to its leader, in a [PeerEnvelope]. It
// is delivered at most once, and may be lost. A transport that knows of the loss calls Drop.
// Otherwise the request times out.
//
// Within a process, the leader replies directly. A transport to another process sends the result of
// AppendRequest, decodes it there with [Receiver.NewForward], and passes the reply to Answer.
type ForwardedRequest interface {
	// AppendRequest appends the encoded request to b.
	AppendRequest(b []byte) ([]byte, error)
	// Bytes returns the approximate size of the request in memory.
	Bytes() int
	// Answer delivers the encoded reply to the client, unless it already has one. An invalid reply
	// is an error.
	Answer(reply []byte) error
	// Drop reports that the request did not reach the leader and never will.
	Drop()
	// TooLarge is called instead of Drop for a request that exceeds the limits of the transport.
	TooLarge()
}

// SnapshotChunk is a part of a snapshot. A chunk without data at offset 0 only offers the snapshot,
// or asks how much of it has arrived.
type SnapshotChunk struct {
	// Snapshot is the leader's offer of the snapshot. The receiver ignores its handle.
	Snapshot *InstallSnapshot
	// Transfer numbers the sender's attempts.
	Transfer uint64
	// Data starts at Offset. Size is the total size of the snapshot's data.
	Offset, Size int64
	Data         []byte
	// Checksum is the CRC-32C of all the data, and is set in the last chunk. For compressed data,
	// the CRC's initial value is 1.
	Checksum uint32
	// CompressedSize is the size of the compressed data that the receiver may ask for, or zero. A
	// transport passes on either both this field and [SnapshotAck].WantsCompressed, or neither.
	CompressedSize int64
}

// IgnoreDeadLetterLogging keeps the chunk out of Proto.Actor's logs.
func (*SnapshotChunk) IgnoreDeadLetterLogging() {}

// ResultChecksum is the CRC-32C of the results of the commands in a block of the log. Members
// compare their checksums to detect divergence.
type ResultChecksum struct {
	// Group is the id of the group, and Incarnation identifies the sender's storage.
	Group       GroupID
	Incarnation Incarnation
	// Program identifies the member's program. A different version of the program may return
	// different results.
	Program uint32
	// First and Last are the indexes of the block. Only blocks with the same bounds are compared.
	First, Last Index
	Checksum    uint32
	// Comparison, if it is not zero, is sent instead of a block's checksum. With the hash of a
	// state, First, Last and Checksum then name the entries whose original results the sender has
	// seen: those after Last, and Checksum entries before First. Otherwise they are zero.
	Comparison Comparison
}

// A Comparison is a value that must be the same on all members at an index.
type Comparison struct {
	Subject Subject
	Index   Index
	Value   uint64
	// IsReply reports that the sender has the receiver's value already.
	IsReply bool
}

// A Subject is the kind of value in a [Comparison].
type Subject uint8

const (
	// SubjectState is a hash of the state machine's state.
	SubjectState Subject = iota + 1
	// SubjectSkipped is 0 if the state machine has received the command at the index, and 1
	// otherwise.
	SubjectSkipped
	// SubjectHashRequest has no value. It asks the receiver to hash its state at an index, even if
	// hashing is expensive. Without an index, it asks the leader to choose an index.
	SubjectHashRequest
	// The number 4 is reserved.
)

// SnapshotAck is the reply to a chunk.
type SnapshotAck struct {
	Transfer uint64
	// Received is the number of contiguous bytes received, counted from offset 0.
	Received int64
	// Done reports that the receiver has stored the snapshot's file, or does not need it.
	Done bool
	// Failed reports that the receiver has stopped the transfer.
	Failed bool
	// ChunksMax is the number of chunks in flight that the receiver can buffer. Zero means 8.
	ChunksMax uint32
	// WantsCompressed asks for the compressed data that the sender has offered.
	WantsCompressed bool
}

// IgnoreDeadLetterLogging keeps the reply out of Proto.Actor's logs.
func (*SnapshotAck) IgnoreDeadLetterLogging() {}
