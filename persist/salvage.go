package persist

import (
	"example.com/raftactor/persist/internal/format"
	"example.com/raftactor/persist/internal/replay"
	"example.com/raftactor/persist/internal/vfs"
)

// Salvage calls visit with the records of all intact batches in order, including batches after
// damage, and calls gap wherever batches are missing. Only records of the kind member have Member
// set. For a checkpoint record, Index is the index of the last released entry. Salvage changes
// nothing.
func Salvage(dir string, gap func(), visit func(*RecordInfo) error) error {
	layout, _ := replay.DetectLayout(vfs.OS{}, dir) // the readable files determine the layout
	var chain uint32
	return replay.Salvage(vfs.OS{}, dir, func(b *replay.Batch) (err error) {
		if b.Header.Previous != chain {
			gap()
		}
		chain = b.Chain
		end := b.Offset + format.BatchHeaderBytes + int64(len(b.Payload))
		for records := b.Payload; len(records) > 0 && err == nil; {
			r, rest, _ := format.Split(records) // the batch is verified
			r.IsEarly = layout.IsEarlySegment(b.Segment.Number)
			info := newRecordInfo(r, b, end-int64(len(records)), MemberName{})
			switch r.Kind {
			case format.KindMember:
				info.Member, _ = r.Member()
			case format.KindCheckpoint:
				c, _ := r.Checkpoint()
				info.Index = c.Through
			}
			records, err = rest, visit(info)
			if index, ok := r.EarlyCommit(); ok && err == nil {
				commit := *info
				commit.Kind, commit.Index = format.KindCommit.String(), index
				commit.Term, commit.Detail = 0, ""
				err = visit(&commit)
			}
		}
		return err
	})
}
