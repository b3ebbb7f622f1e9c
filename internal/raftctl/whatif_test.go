package raftctl

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/node"
	"example.com/raftactor/persist"
)

// Each event that an operator must expect happens, and shows its signs. After its remedy, the group
// is healthy and has its data. docs/operating/troubleshooting.md describes them for operators.
func TestWhatIf(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for event, happen := range drills {
		t.Run(event, func(t *testing.T) {
			if event == "A disk is broken." && !proctest.IsAlone(t) { // the limit is for the process
				return
			}
			simulate(t, func(t *testing.T) {
				d := newDrill(t)
				happen(d)
				d.propose("afterwards")
				d.expectData()
			})
		})
	}
}

var drills = map[string]func(*drill){
	"A process ends.": func(d *drill) {
		d.stop(3)
		d.propose("meanwhile")
		d.observe("VOTER_SILENT")
		d.observe("the peer's process has ended")
		d.start(3)
	},
	"A host is lost.": func(d *drill) {
		d.lose(3)
		silent := simtest.Of(d.T).Process().Listener(d.T, d.options[3].Address)
		defer silent.Close()
		d.stop(2) // so that it has not seen the orderly end
		d.start(2)
		d.propose("meanwhile")
		d.observe("VOTER_SILENT")
		d.observe("peer is unreachable")
		d.run("members remove 3 --at db1:7001 --group bank --tls certs/db1")
		d.join(4)
	},
	"The quorum is lost for good.": func(d *drill) {
		d.lose(2, 3)
		d.observe("NO_LEADER")
		d.stop(1)
		d.run("recover data --group bank --yes --tls certs/db1")
		d.start(1, 2, 3)
	},
	"A disk is full.":                    fillDisks,
	"A disk is broken.":                  breakDisks,
	"An apply function or a read hangs.": holdState,
	"A disk is slow.":                    stallDisk,
	"A disk is corrupted.": func(d *drill) {
		d.damage(1, "second")
		d.observe("is damaged at offset")
		d.run("wal repair data --yes")
		d.start(1)
	},
	"The disks of a quorum, or of all, are corrupted.": func(d *drill) {
		d.propose("fourth")
		d.expectData()
		for k, command := range d.acknowledged[:3] {
			d.damage(k+1, command)
		}
		d.run("recover data data2 data3 --group bank --into salvaged --yes")
		d.options[1].Dir = filepath.Join(d.dir, "salvaged")
		d.options[2].Dir, d.options[3].Dir = d.TempDir(), d.TempDir()
		d.start(1, 2, 3)
	},
	"A directory is lost.": func(d *drill) {
		d.lose(3)
		d.stop(2) // without a leader, the problem lasts
		d.start(3)
		d.observe("INCARNATION_REJECTED")
		d.start(2)
		d.observe("the group expects the former storage")
	},
	"Hosts have new addresses.": func(d *drill) {
		d.stop(1, 2, 3)
		d.assignAddresses()
		d.start(1)
		d.observe("ADDRESS_CHANGED")
		d.start(2, 3)
	},
	"A certificate expires.": func(d *drill) {
		ageCertificate(d)
		d.observe("expires at")
		d.observe("TRANSPORT")
		d.run("certs certs db1")
	},
	"A member was removed by mistake.": func(d *drill) {
		must(d.T, d.members[1].Remove(withDeadline(d.T), 3))
		d.observe("REMOVED")
		d.lose(3)
		d.join(3)
	},
	"A new version arrives.": func(d *drill) {
		for id := 1; id <= 3; id++ {
			d.stop(id)
			d.options[id].Version = 1
			d.start(id)
			d.observe("UPGRADING")
		}
		d.expectData()
		d.run("status --at db1:7001 --group bank --tls certs/client")
	},
	"An old state is needed.": func(d *drill) {
		d.run("backup bank.backup --at db1:7001 --group bank --tls certs/db1")
		propose(d.T, d.members[1], "a mistake")
		d.lose(1, 2, 3)
		d.run("restore bank.backup restored")
		d.options[1].Dir = filepath.Join(d.dir, "restored")
		d.start(1, 2, 3)
	},
}

// fillDisks moves the members to small volumes, and lets the state outgrow them.
func fillDisks(d *drill) {
	for id := 1; id <= 3; id++ {
		volume := simtest.Of(d.T).Process()
		volume.Disk.SetSize(2 << 20)
		defer volume.Disk.Heal()
		d.lose(id)
		d.options[id].Dir = volume.Options.Dir
		d.start(id)
		d.expectData()
	}
	for item := strings.Repeat("x", 60<<10); ; d.acknowledged = append(d.acknowledged, item) {
		if _, err := d.members[1].Propose(withDeadline(d.T), item); errors.Is(err, raft.ErrNoSpace) {
			break
		} else if err != nil {
			d.Fatal(err)
		}
	}
	d.observe("DISK_FULL")
	d.observe("the disk is full")
}

func holdState(d *drill) {
	must(d.T, d.members[1].TransferLeadership(withDeadline(d.T), 2))
	holding, release := make(chan struct{}), make(chan struct{})
	defer close(release)
	go d.members[2].Read(d.Context(), func(*[]string) {
		close(holding)
		<-release
	})
	<-holding
	d.propose("meanwhile")
	d.observe("MACHINE_STALLED")
	d.observe("machine stalled")
}

func stallDisk(d *drill) {
	disk := d.restartOnSlowDisk(2)
	must(d.T, d.members[1].TransferLeadership(withDeadline(d.T), 2))
	disk.turn <- struct{}{}
	defer func() { <-disk.turn }()
	d.propose("meanwhile")
	d.observe("STORAGE_STALLED")
	d.observe("disk stalled")
}

// A slowDisk completes no sync while the test has its turn.
type slowDisk struct {
	node.Storage
	turn  chan struct{}
	store *persist.Store
}

func (d *drill) restartOnSlowDisk(id int) *slowDisk {
	d.stop(id)
	o := d.options[id]
	store, err := persist.Open(o.Dir, persist.Options{Logger: o.Logger, SegmentBytes: segmentBytes})
	must(d.T, err)
	d.Cleanup(func() {
		d.stop(id)
		store.Close()
	})
	disk := &slowDisk{store: store, turn: make(chan struct{}, 1)}
	o.Dir, o.Store = "", disk
	d.start(id)
	d.expectData()
	return disk
}

func (s *slowDisk) Open(group string, id node.ID) (_ node.Storage, err error) {
	s.Storage, err = s.store.Open(group, id)
	return s, err
}

func (s *slowDisk) Sync(seq uint64, done func(uint64, error)) bool {
	return s.Storage.Sync(seq, func(seq uint64, err error) {
		s.turn <- struct{}{}
		defer func() { <-s.turn }()
		done(seq, err)
	})
}

// ageCertificate replaces the certificate of member 1 by one with an hour left.
func ageCertificate(d *drill) {
	file := func(name string) string { return filepath.Join(d.dir, "certs", name) }
	ca, err := tls.LoadX509KeyPair(file("ca.crt"), file("authority/ca.key"))
	must(d.T, err)
	own, err := tls.LoadX509KeyPair(file("db1.crt"), file("db1.key"))
	must(d.T, err)
	leaf := own.Leaf
	leaf.NotBefore, leaf.NotAfter = time.Now().Add(-24*time.Hour), time.Now().Add(time.Hour)
	der, err := x509.CreateCertificate(rand.Reader, leaf, ca.Leaf, leaf.PublicKey, ca.PrivateKey)
	must(d.T, err)
	block := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	must(d.T, os.WriteFile(file("db1.crt"), block, 0o600))
}
