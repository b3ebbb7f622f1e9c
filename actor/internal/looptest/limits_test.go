package looptest_test

import (
	"time"

	"example.com/raftactor/internal/contract/config"
)

// The limits that these tests expect. The subjects of the raft actor do not export them.
const (
	batchMin         = 8
	receiversMax     = 2
	keptSnapshotsMax = 8
	snapshotReadsMax = 64
	syncsMax         = 256

	faultInterval         = time.Minute
	otherGroupSilence     = 3 * config.IdleHeartbeatInterval
	predecessorSilenceMin = config.IdleHeartbeatInterval + 2*time.Second
)

// The values of Status.UnfitReason that these tests expect.
const (
	causeMachineStalled  = "its machine is stalled, or far behind"
	causeStalledRecently = "it was stalled a short time ago"
	causeDiverged        = "its state differs from that of a majority"
)
