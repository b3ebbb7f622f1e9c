package faulttest

import (
	"fmt"
	"net"
	"net/rpc"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	raftcluster "example.com/raftactor/cluster"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
)

// patience is far above what a recovery takes on a busy machine.
const patience = 90 * time.Second

// A fleet has the processes of a cluster.
type fleet struct {
	*testing.T
	database *Database
	address  string // of the database
	network  *network
	// members are those that should be in the cluster.
	members []*member
}

type member struct {
	Settings
	*proctest.Process
}

func newFleet(t *testing.T, hasFence bool) *fleet {
	f := &fleet{T: t, database: newDatabase(hasFence), network: newNetwork()}
	server, l := rpc.NewServer(), f.listen()
	f.check(server.Register(f.database))
	f.address = l.Addr().String()
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			go server.ServeConn(c)
		}
	}()
	t.Cleanup(func() { f.network.isolate("") })
	var founders []string
	for id := 1; id <= 3; id++ {
		founders = append(founders, fmt.Sprintf("%d=%s", id, f.add().Address))
	}
	for k, m := range f.members {
		m.ID, m.Founders = uint64(k+1), strings.Join(founders, ",")
		f.start(m)
	}
	f.settle()
	return f
}

func (f *fleet) check(err error) {
	if err != nil {
		f.Helper()
		f.Fatal(err)
	}
}

func (f *fleet) listen() net.Listener {
	l, err := net.Listen("tcp", proxytest.FreeAddress(f))
	f.check(err)
	f.Cleanup(func() { _ = l.Close() })
	return l
}

// add returns a new member that has not started.
func (f *fleet) add() *member {
	proxy := f.listen()
	m := &member{Settings: Settings{
		Dir: f.TempDir(), Address: proxy.Addr().String(), Listen: proxytest.FreeAddress(f),
		Remoting: proxytest.FreeAddress(f), Database: f.address,
	}}
	go f.network.proxy(proxy, m.Listen)
	f.members = append(f.members, m)
	return m
}

func (f *fleet) join() {
	var contacts []string
	for _, m := range f.members {
		contacts = append(contacts, m.Address)
	}
	m := f.add()
	m.Join = strings.Join(contacts, ",")
	f.start(m)
}

// drop gives up a member, and deletes its data when its process has ended.
func (f *fleet) drop(m *member) {
	f.members = slices.DeleteFunc(f.members, func(other *member) bool { return other == m })
	go func() {
		<-m.Ended()
		_ = os.RemoveAll(m.Dir) // TempDir reports what is left
	}()
}

func (f *fleet) start(m *member) {
	m.Process = proctest.Start(f, m.Address, proctest.Child(f, m.Settings))
}

// await returns when a check of the database finds no fault.
func (f *fleet) await(check func(*Database) error) {
	f.Helper()
	for deadline := time.Now().Add(patience); ; time.Sleep(20 * time.Millisecond) {
		f.database.mu.Lock()
		err := check(f.database)
		f.database.mu.Unlock()
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			f.Fatal(err)
		}
	}
}

// awaitWrites returns when each grain has written again.
func (f *fleet) awaitWrites() {
	f.Helper()
	since := time.Now()
	f.await(func(d *Database) error {
		for name, r := range d.rows {
			if r.lastWrite.Before(since) {
				return fmt.Errorf("%s has not written since %v", name, r.lastWrite)
			}
		}
		return nil
	})
}

// settle returns when exactly the members have leases, shards and votes, and all grains work.
func (f *fleet) settle() {
	f.Helper()
	since, count := time.Now(), len(f.members)
	f.await(func(d *Database) error {
		for _, m := range f.members {
			r, holders := d.reports[m.Address], 0
			for _, p := range r.Status.Processes {
				if p.Lease == raftcluster.LeaseHeld && p.Shards > 0 {
					holders++
				}
			}
			if r.Made.Before(since) || holders != count || r.Voters != count ||
				r.Members != count || len(r.Status.Problems) > 0 {
				return fmt.Errorf("%s does not see %d members at work: %+v", m.Address, count, r)
			}
		}
		return nil
	})
	f.awaitWrites()
}
