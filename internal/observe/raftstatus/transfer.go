package raftstatus

import (
	"fmt"
	"slices"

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

// AwaitsVoter reports whether a status, which may be nil, comes from a leader whose commands wait
// for a voter that is catching up.
func AwaitsVoter(s *raftpb.Status) bool {
	return slices.ContainsFunc(s.GetProblems(), func(p *raftpb.Problem) bool {
		return p.Kind == raftpb.Problem_CATCHING_UP && p.Member != 0
	})
}
