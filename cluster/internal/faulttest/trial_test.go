package faulttest

import (
	"fmt"
	"net"
	"net/rpc"
	"os"
	"testing"
	"time"

	raftcluster "example.com/raftactor/cluster"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/internal/harness/waittest"
)

// patience is far above what a recovery takes on a busy machine.
const patience = 90 * time.Second

// A trial is a cluster with its database. Its hosts are those that should be in the cluster.
type trial struct {
	*testing.T
	*proctest.Fleet
	network  network
	database *Database
	address  string // of the database
}

func newTrial(test *testing.T, hasFence bool) *trial {
	t := &trial{
		T: test, network: network{Network: proxytest.NewNetwork()}, database: newDatabase(hasFence),
	}
	t.Cleanup(t.network.Close)
	t.serveDatabase()
	t.Fleet = proctest.NewFleet(t, 3, t.addProxy)
	for _, h := range t.Hosts {
		t.start(h)
	}
	t.settle()
	return t
}

func (t *trial) check(err error) {
	if err != nil {
		t.Helper()
		t.Fatal(err)
	}
}

func (t *trial) serveDatabase() {
	server := rpc.NewServer()
	t.check(server.Register(t.database))
	l, err := net.Listen("tcp", "127.0.0.1:0")
	t.check(err)
	t.Cleanup(func() { l.Close() })
	t.address = l.Addr().String()
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			go server.ServeConn(c)
		}
	}()
}

func (t *trial) start(h *proctest.Host) {
	h.Start(proctest.Child(t, settings{h.Wiring, t.address}))
}

func (t *trial) join() { t.start(t.AddMember()) }

// drop gives up a member, and deletes its data when its process has ended.
func (t *trial) drop(h *proctest.Host) {
	t.Remove(h)
	go func() {
		<-h.Ended()
		_ = os.RemoveAll(h.Dir) // TempDir reports what is left
	}()
}

// await returns when a check of the database finds no fault.
func (t *trial) await(check func(*Database) error) {
	t.Helper()
	waittest.Poller{Timeout: patience}.Retry(t, func() error {
		t.database.mu.Lock()
		defer t.database.mu.Unlock()
		return check(t.database)
	})
}

// awaitWrites returns when each grain has written again.
func (t *trial) awaitWrites() {
	t.Helper()
	since := time.Now()
	t.await(func(d *Database) error {
		for name, r := range d.rows {
			if r.lastWrite.Before(since) {
				return fmt.Errorf("%s has not written since %v", name, r.lastWrite)
			}
		}
		return nil
	})
}

// settle returns when exactly the members have leases, shards and votes, and all grains work.
func (t *trial) settle() {
	t.Helper()
	since, count := time.Now(), len(t.Hosts)
	t.await(func(d *Database) error {
		for _, h := range t.Hosts {
			r, holders := d.reports[h.Address], 0
			for _, p := range r.Status.Processes {
				if p.Lease == raftcluster.LeaseHeld && p.Shards > 0 {
					holders++
				}
			}
			if r.Made.Before(since) || holders != count || r.Voters != count ||
				r.Members != count || len(r.Status.Problems) > 0 {
				return fmt.Errorf("%s does not see %d members at work: %+v", h.Address, count, r)
			}
		}
		return nil
	})
	t.awaitWrites()
}
