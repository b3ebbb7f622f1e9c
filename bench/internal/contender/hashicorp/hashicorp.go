package hashicorp

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/hashicorp/go-hclog"
	hraft "github.com/hashicorp/raft"

	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/tally"
	"example.com/raftactor/bench/internal/workload"
)

// Contenders are hashicorp/raft with each of its stores, and with as
// many entries per append as its authors set, and as many as it allows.
func Contenders() []contender.Contender {
	var all []contender.Contender
	for _, store := range []storeKind{inmemStore, walStore, boltStore} {
		for _, entriesMax := range []int{64, 1024} {
			all = append(all, newContender(store, entriesMax))
		}
	}
	return all
}

// JSON does the work of a value, as etcd-io/raft-json does. There is no variant with the
// load at a follower, because hashicorp/raft forwards no commands.
var JSON = contender.Contender{
	Name:  "hashicorp-wal-1024-json",
	Kinds: []workload.Kind{workload.InProcess, workload.InProcesses}, IsVariant: true,
	Form: tally.FormJSON, Start: variant{walStore, 1024, tally.FormJSON}.start,
}

type variant struct {
	store      storeKind
	entriesMax int
	form       tally.Form
}

func newContender(store storeKind, entriesMax int) contender.Contender {
	kinds := store.kinds
	if store.name == walStore.name && entriesMax == hraft.DefaultConfig().MaxAppendEntries {
		// elections are the same with all of them
		kinds = append(slices.Clone(kinds), workload.InFailover)
	}
	return contender.Contender{
		Name:  fmt.Sprintf("hashicorp-%s-%d", store.name, entriesMax),
		Kinds: kinds,
		Start: variant{store, entriesMax, tally.FormBytes}.start,
	}
}

// leaderNumber is the number of the replica that is to lead. The others
// hand over to it, since a follower of hashicorp/raft cannot ask to lead.
const leaderNumber = 1

// RoundTrip is how long hashicorp/raft waits for a reply. Consul and
// Vault both set it so.
const RoundTrip = 10 * time.Second

// pollPause is between two looks at who leads.
const pollPause = 10 * time.Millisecond

func (v variant) start(p contender.Plan) ([]contender.Replica, error) {
	logger := hclog.New(&hclog.LoggerOptions{Name: "hashicorp", Level: hclog.Info, Output: p.Log})
	network, err := newNetwork(p, logger)
	if err != nil {
		return nil, err
	}
	replicas, err := p.StartEach(func(number uint64) (contender.Replica, error) {
		return startReplica(p, number, v, network[number], logger)
	})
	if err != nil {
		for _, transport := range network {
			err = errors.Join(err, closeTransport(transport))
		}
	}
	return replicas, err
}

// configuration are all replicas of the group. Only the one that is to lead
// gets the configuration; the others learn of it, and do not campaign before.
func configuration(p contender.Plan) hraft.Configuration {
	var servers hraft.Configuration
	for _, m := range p.Members {
		servers.Servers = append(servers.Servers,
			hraft.Server{ID: serverID(m.Number), Address: serverAddress(p, m.Number)})
	}
	return servers
}

func serverID(number uint64) hraft.ServerID {
	return hraft.ServerID(strconv.FormatUint(number, 10))
}

func serverAddress(p contender.Plan, number uint64) hraft.ServerAddress {
	if p.Kind == workload.InMemory {
		return hraft.ServerAddress("memory-" + serverID(number))
	}
	return hraft.ServerAddress(p.Members[number-1].Address)
}
