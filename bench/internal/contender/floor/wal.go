package floor

import (
	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/workload"
)

// WAL is what disk and network leave to a replicated log, and no Raft:
// the leader sends whatever waits, as one batch, to two followers over TCP,
// writes it to its own disk meanwhile, and answers when its own write and that
// of one follower are durable. Nothing else is done: no terms, no checksums,
// no recovery.
var WAL = contender.Contender{
	Name:  "floor-wal",
	Kinds: []workload.Kind{workload.InProcess, workload.InProcesses},
	Start: func(p contender.Plan) ([]contender.Replica, error) {
		return p.StartEach(func(number uint64) (contender.Replica, error) {
			if number == 1 {
				return newWALLeader(p)
			}
			return newWALFollower(p.Members[number-1])
		})
	},
}

// A frame is a batch as it is sent and written: its length behind this header,
// its place among the batches, and the commands. An acknowledgement is the place.
const walHeaderBytes = 12
