package main

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/hashicorp/go-hclog"
	hraft "github.com/hashicorp/raft"
)

// hashicorpContenders are hashicorp/raft with each of its stores, and with as
// many entries per append as its authors set, and as many as it allows.
func hashicorpContenders() []contender {
	var all []contender
	for _, store := range []hashicorpStore{hashicorpInmem, hashicorpWAL, hashicorpBolt} {
		for _, entriesMax := range []int{64, 1024} {
			all = append(all, hashicorpContender(store, entriesMax))
		}
	}
	return all
}

// hashicorpJSON does the work of a value, as etcd-io/raft-json does.
var hashicorpJSON = contender{
	name: "hashicorp-wal-1024-json", kinds: []kind{inProcess, inProcesses}, isVariant: true,
	form: formJSON, start: hashicorpVariant{hashicorpWAL, 1024, formJSON}.start,
}

type hashicorpVariant struct {
	store      hashicorpStore
	entriesMax int
	form       commandForm
}

func hashicorpContender(store hashicorpStore, entriesMax int) contender {
	kinds := store.kinds
	if store.name == hashicorpWAL.name && entriesMax == hraft.DefaultConfig().MaxAppendEntries {
		kinds = append(slices.Clone(kinds), inFailover) // elections are the same with all of them
	}
	return contender{
		name:  fmt.Sprintf("hashicorp-%s-%d", store.name, entriesMax),
		kinds: kinds,
		start: hashicorpVariant{store, entriesMax, formBytes}.start,
	}
}

// hashicorpLeader is the number of the replica that is to lead. The others
// hand over to it, since a follower of hashicorp/raft cannot ask to lead.
const hashicorpLeader = 1

// hashicorpRoundTrip is how long hashicorp/raft waits for a reply. Consul and
// Vault both set it so.
const hashicorpRoundTrip = 10 * time.Second

// hashicorpPause is between two looks at who leads.
const hashicorpPause = 10 * time.Millisecond

func (v hashicorpVariant) start(p plan) ([]replica, error) {
	logger := hclog.New(&hclog.LoggerOptions{Name: "hashicorp", Level: hclog.Info, Output: p.log})
	network, err := newHashicorpNetwork(p, logger)
	if err != nil {
		return nil, err
	}
	replicas, err := p.startEach(func(number uint64) (replica, error) {
		return startHashicorpReplica(p, number, v, network[number], logger)
	})
	if err != nil {
		for _, transport := range network {
			err = errors.Join(err, closeHashicorp(transport))
		}
	}
	return replicas, err
}

// hashicorpServers are all replicas of the group. Only the one that is to lead
// gets the configuration; the others learn of it, and do not campaign before.
func hashicorpServers(p plan) hraft.Configuration {
	var servers hraft.Configuration
	for _, m := range p.members {
		servers.Servers = append(servers.Servers, hraft.Server{ID: hashicorpID(m.number), Address: hashicorpAddress(p, m.number)})
	}
	return servers
}

func hashicorpID(number uint64) hraft.ServerID {
	return hraft.ServerID(strconv.FormatUint(number, 10))
}

func hashicorpAddress(p plan, number uint64) hraft.ServerAddress {
	if p.kind == inMemory {
		return hraft.ServerAddress("memory-" + hashicorpID(number))
	}
	return hraft.ServerAddress(p.members[number-1].address)
}
