//go:build unix

package faulttest

import (
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/historytest"
	"example.com/raftactor/internal/harness/proctest"
)

// A cluster is the machines of one round. Only the goroutine of the test uses it, except that the
// calls of forGroups read it, and write the elements of their group.
type cluster struct {
	t        *testing.T
	random   *rand.Rand
	journal  *journal
	network  *network
	workload *workload
	fleet    *proctest.Fleet

	// machines are all that the round has had: members, former members and the client.
	machines, members []*machine
	client            *machine
	// leaders and committed are the latest ones that a probe has reported, by group.
	leaders   []*machine
	committed []uint64
}

// foundCluster starts the founders and the client.
func foundCluster(t *testing.T, seed uint64) *cluster {
	c := &cluster{
		t: t, random: rand.New(rand.NewPCG(seed, 0)), journal: newJournal(t),
		network: newNetwork(), workload: newWorkload(),
		fleet:   proctest.NewFleet(t, clusterSize(seed), proctest.WithTLS),
		leaders: make([]*machine, len(groups)), committed: make([]uint64, len(groups)),
	}
	t.Cleanup(c.workload.stop)
	t.Cleanup(c.network.Close)
	c.client = newMachine(t, c.fleet.AddClient())
	c.machines = []*machine{c.client}
	for _, h := range c.fleet.Members() {
		c.addMember(h)
	}
	c.start(c.members...)
	c.start(c.client)
	return c
}

func (c *cluster) addMember(h *proctest.Host) *machine {
	m := newMachine(c.t, h)
	c.machines, c.members = append(c.machines, m), append(c.members, m)
	return m
}

// config is the one template for all members. Join is like a service name: it leads to all of them.
func (c *cluster) config(m *machine) childConfig {
	all := proctest.Addresses(c.fleet.Members())
	if m == c.client {
		return childConfig{
			Groups: groups, Connect: all, Options: raftactor.Options{TLS: m.TLS},
		}
	}
	return childConfig{Groups: groups, Options: raftactor.Options{
		Dir: m.Dir, Founders: c.fleet.Founders, Join: all,
		Address: m.Address, Listen: m.Listen, TLS: m.TLS,
		// After a fault, some members catch up from the log, and others from a snapshot.
		Limits: raft.Limits{SnapshotEntries: 64, RetainEntries: 16},
	}}
}

// start starts the machines that are stopped.
func (c *cluster) start(machines ...*machine) {
	for _, m := range machines {
		if m.process != nil {
			continue
		}
		c.journal.record("start %v", m)
		proxy, err := c.network.listen(m)
		must(c.t, err)
		m.proxy, m.committedAtStart = proxy, slices.Clone(c.committed)
		m.process = startProcess(c.t, m.Host, c.config(m), c.journal)
		c.workload.start(m.process)
	}
}

// kill kills the processes of machines at the same moment.
func (c *cluster) kill(machines ...*machine) {
	c.checkProcesses()
	c.journal.record("kill %v", machines)
	signalAll((*process).Pause, machines)
	for _, m := range machines {
		m.powerOff()
	}
}

// terminate closes the members of a machine before its process ends.
func (c *cluster) terminate(m *machine) {
	c.require(m, closeValue)
	c.kill(m)
}

// require makes a call in each group, which must succeed.
func (c *cluster) require(m *machine, v verb) {
	c.journal.record("%s at %v", v, m)
	c.forGroups(func(group int) {
		r := m.process.call(Request{Verb: v, Group: group, Timeout: patience})
		if r.Outcome != historytest.Acknowledged {
			c.t.Errorf("%s of %s at %v: %s", v, groups[group], m, r.Error)
		}
	})
}

// erase deletes the directory of a machine.
func (c *cluster) erase(m *machine) {
	c.journal.record("erase %v", m)
	m.Erase()
}

// endFaults repairs the network, and lets all members run.
func (c *cluster) endFaults() {
	c.journal.record("end all faults")
	c.network.Heal()
	signalAll((*process).Resume, c.members)
	c.start(c.members...)
}

// checkProcesses ends the round if a process has ended by itself, or another goroutine has failed.
func (c *cluster) checkProcesses() {
	for _, m := range c.machines {
		if m.process != nil && m.process.HasEnded() {
			c.t.Errorf("%v has ended: %s", m, m.process.failure)
		}
	}
	if c.t.Failed() {
		c.t.FailNow()
	}
}

func signalAll(signal func(*process), machines []*machine) {
	for _, m := range machines {
		if m.process != nil {
			signal(m.process)
		}
	}
}
