package snapshots

import (
	"cmp"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/internal/platform/descriptors"
	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/internal/wire/stream"
	"example.com/raftactor/internal/wire/transfer"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// backups serves the member's stored snapshots, in parts, to clients that take a backup.
type backups struct {
	*core.Member
	streams *backupStreams

	// latest describes the log's current snapshot. Any goroutine may read it.
	latest  atomic.Pointer[node.SnapshotMeta]
	readers transfer.Readers
	// unfinished is the index of the snapshot that has begun for a backup and is still being
	// written, or zero. Any goroutine may access it.
	unfinished atomic.Uint64
	// reads counts the ReadSnapshot requests in progress. Any goroutine may access it.
	reads atomic.Int64
}

// snapshotReadsMax limits the number of ReadSnapshot requests in progress.
const snapshotReadsMax = 64

// startSnapshotRead answers a ReadSnapshot request on a new goroutine, because the disk may be
// slow. It is safe for concurrent use.
func (b *backups) startSnapshotRead(m *raftpb.ReadSnapshot, sender *actor.PID) {
	if m.Index == stream.BeginIndex {
		b.begin(m, sender)
		return
	}
	if b.reads.Add(1) > snapshotReadsMax {
		b.reads.Add(-1)
		b.RejectSender(sender, reject.WithTag(reject.Overloaded("too many backups at once"), m.Tag))
		return
	}
	go func(m *raftpb.ReadSnapshot) {
		defer b.reads.Add(-1)
		delivery.Send(b.System, sender, b.readSnapshot(m))
	}(proto.CloneOf(m))
}

func (b *backups) readSnapshot(m *raftpb.ReadSnapshot) (reply any) {
	if b.IsOutvoted.Load() {
		return reject.WithTag(reject.New(raftpb.Code_FAILED_PRECONDITION,
			raftpb.Outcome_NOT_APPLIED,
			"this member has another state than a majority of the voters: back up another"), m.Tag)
	}
	if m.Index == stream.BackupIndex {
		return b.streams.read(m)
	}
	unfinished, latest := b.unfinished.Load(), *b.latest.Load()
	if m.Index == unfinished && node.Index(unfinished) > latest.Index {
		return reject.WithTag(reject.Overloaded("the snapshot is still being written"), m.Tag)
	}
	index := cmp.Or(node.Index(m.Index), latest.Index)
	storage := damageReportingStorage{b.Storage, b.Mailbox}
	meta, size, data, err := b.readers.Read(backupStorage{storage}, latest, transfer.PartRequest{
		Index: index, Offset: m.Offset, Bytes: m.PartBytes, AcceptsCompressed: m.AcceptsCompressed,
	})
	storage.reportIfUndecodable(index, err)
	switch {
	case err != nil && b.latest.Load().Index != latest.Index:
		return b.readSnapshot(m) // retry: a newer snapshot was saved during the read
	case m.Offset > 0 && descriptors.AreLacking(err): // the client repeats the request
		return reject.WithTag(reject.Overloaded(err.Error()), m.Tag)
	case err != nil:
		rejected := reject.New(raftpb.Code_FAILED_PRECONDITION, raftpb.Outcome_NOT_APPLIED, "%v",
			err)
		return reject.WithTag(rejected, m.Tag)
	}
	return &raftpb.SnapshotPart{
		Index: uint64(meta.Index), Term: uint64(meta.Term), TimeUnixNano: meta.Time,
		Configuration:      meta.Configuration.Encode(),
		ConfigurationIndex: uint64(meta.ConfigurationIndex),
		Size:               size, Offset: m.Offset, Data: data, Tag: m.Tag,
	}
}
