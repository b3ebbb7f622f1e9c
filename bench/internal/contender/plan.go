package contender

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"example.com/raftactor/bench/internal/workload"
)

// ReplicaCount is the number of replicas in each group.
const ReplicaCount = 3

// StartTime limits the start of a contender.
const StartTime = 60 * time.Second

// AskTime is how long a process of a replica may take to answer.
const AskTime = 60 * time.Second

// A Plan tells a contender what to start.
type Plan struct {
	Kind workload.Kind
	// Members are all replicas, in the order of their numbers, 1 first.
	Members []Endpoint
	// Here are the numbers of the replicas that this process starts.
	Here []uint64
	// SnapshotEntries is the number of entries between two snapshots. 0 is the default.
	SnapshotEntries int
	// Groups is how many groups of three replicas to start, of which the
	// first takes the load; 1, but for the workload of idle groups.
	Groups int
	// Log takes what the library has to say; it is shown when a run fails.
	Log io.Writer
}

// StartEach starts the replicas of this process, or none.
func (p Plan) StartEach(start func(number uint64) (Replica, error)) (all []Replica, err error) {
	for _, number := range p.Here {
		r, err := start(number)
		if err != nil {
			err = fmt.Errorf("start replica %d: %w", number, err)
			for _, started := range all {
				err = errors.Join(err, started.Stop())
			}
			return nil, err
		}
		all = append(all, r)
	}
	return all, nil
}

// An Endpoint is one replica's place.
type Endpoint struct {
	Number  uint64 // from 1
	Address string // host:port on loopback, free when it was asked for; "" in memory
	Dir     string // an empty directory of its own; "" in memory
}

// Founders returns addresses as a list of founders: "1=a,2=b".
func Founders(addresses []string) string {
	var all []string
	for i, address := range addresses {
		all = append(all, fmt.Sprint(i+1, "=", address))
	}
	return strings.Join(all, ",")
}
