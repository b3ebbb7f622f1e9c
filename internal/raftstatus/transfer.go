package raftstatus

import (
	"fmt"

	"example.com/raftactor/raftpb"
)

// TransferTo returns the snapshot that a member is receiving, as far as a status shows it, or nil.
func TransferTo(s *raftpb.Status, id uint64) *raftpb.SnapshotTransfer {
	for _, t := range s.GetTransfers() {
		if t.To == id {
			return t
		}
	}
	return nil
}

// DescribeTransfer returns the progress of a transfer, as "3.5 of 12.0 MiB of a snapshot".
func DescribeTransfer(t *raftpb.SnapshotTransfer) string {
	return fmt.Sprintf("%.1f of %.1f MiB of a snapshot", float64(t.ReceivedBytes)/(1<<20),
		float64(t.TotalBytes)/(1<<20))
}
