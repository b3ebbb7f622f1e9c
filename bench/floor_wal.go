package main

// floorWAL is what disk and network leave to a replicated log, and no Raft:
// the leader sends whatever waits, as one batch, to two followers over TCP,
// writes it to its own disk meanwhile, and answers when its own write and that
// of one follower are durable. Nothing else is done: no terms, no checksums,
// no recovery.
var floorWAL = contender{
	name:  "floor-wal",
	kinds: []kind{inProcess, inProcesses},
	start: func(p plan) ([]replica, error) {
		return p.startEach(func(number uint64) (replica, error) {
			if number == 1 {
				return newWALLeader(p)
			}
			return newWALFollower(p.members[number-1])
		})
	},
}

// A frame is a batch as it is sent and written: its length behind this header,
// its place among the batches, and the commands. An acknowledgement is the place.
const walHeaderBytes = 12
