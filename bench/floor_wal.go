package main

// floorWAL is what disk and network leave to a replicated log, and no Raft:
// the leader sends whatever waits, as one batch, to two followers over TCP,
// writes it to its own disk meanwhile, and answers when its own write and that
// of one follower are durable. Nothing else is done: no terms, no checksums,
// no recovery.
var floorWAL = contender{
	name:     "floor-wal",
	kinds:    []kind{inProcess, inProcesses},
	settings: "not Raft: batches over TCP to two followers; all write and fdatasync at once, to files filled with zeros before",
	start: func(p plan) (replicas []replica, err error) {
		if p.groups > 1 {
			return nil, errNoGroups
		}
		for _, number := range p.here {
			var r replica
			if number == 1 {
				r, err = newWALLeader(p)
			} else {
				r, err = newWALFollower(p.members[number-1])
			}
			if err != nil {
				return nil, err
			}
			replicas = append(replicas, r)
		}
		return replicas, nil
	},
}

// A frame is a batch as it is sent and written: its length behind this header,
// its place among the batches, and the commands. An acknowledgement is the place.
const walHeaderBytes = 12
