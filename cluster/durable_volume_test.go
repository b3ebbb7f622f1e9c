package raftcluster

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/persist"
)

// The guide asks for a volume of eight times the states, plus eight segments of the log. The
// simulation's segments have 256 KiB.
const (
	volumeAccounts = 700
	volumeBytes    = 8*volumeAccounts*largeStateBytes + 8*256<<10
)

func TestRescuesFitTheDocumentedVolumeWhileTheLogIsFull(t *testing.T) {
	sampletest.SkipIfQuick(t)
	rescues := map[string]func(*estate){
		"repair": func(e *estate) {
			m := e.machines[2]
			e.corruptLog(m)
			e.ctlAt(m, "wal", "repair", "--yes")
			e.start(m)
		},
		"heal": func(e *estate) {
			m := e.machines[2]
			e.corruptLog(m)
			m.options.Raft.Heal = true
			e.start(m)
		},
		"recover": func(e *estate) {
			e.crash(e.machines...)
			e.ctlAt(e.machines[0], "recover", "--all", "--yes")
			for _, m := range e.machines[1:] {
				if err := os.RemoveAll(m.options.Raft.Dir); err != nil {
					e.Fatal(err)
				}
			}
			e.start(e.machines...)
		},
	}
	for name, rescue := range rescues {
		t.Run(name, func(t *testing.T) {
			simulateWith(t, 3, statesOnDisk, func(e *estate) {
				for _, m := range e.machines {
					m.Disk.SetSize(volumeBytes)
					m.options.Raft.Join = addressesOf(e.machines)
				}
				e.awaitHealth()
				e.growAccounts(volumeAccounts)
				rounds := e.fillLog()
				rescue(e)
				if out, err := runCtl(e.world.System, "status", "--all", "--joined", "--timeout=5m",
					"--insecure", "--at", addressesOf(e.machines)); err != nil {
					e.Fatal(err, out)
				}
				e.addToAccounts(0, volumeAccounts)
				e.expectLargeAccounts(volumeAccounts, rounds+1)
			})
		})
	}
}

// addToAccounts adds one to each account in a range, which writes its whole state to the log.
func (e *estate) addToAccounts(first, end int) {
	for k := first; k < end; k++ {
		e.call("sender", fmt.Sprintf("tell %d add 1", k))
	}
	time.Sleep(time.Second)
}

// fillLog overwrites all states twice, to learn the largest size of the log. It then writes to one
// further account until the log has nearly that size again. It returns the number of overwrites.
func (e *estate) fillLog() (rounds int) {
	const step = volumeAccounts / 50
	m, largest := e.machines[0], int64(0)
	for ; rounds < 2; rounds++ {
		for first := 0; first < volumeAccounts; first += step {
			e.addToAccounts(first, first+step)
			largest = max(largest, m.logBytes())
		}
	}
	if largest < volumeAccounts*largeStateBytes/2 {
		e.Errorf("the log had at most %d bytes, want it to grow with the snapshots", largest)
	}
	e.call("sender", fmt.Sprint("tell filler grow ", largeStateBytes))
	for tries := 0; m.logBytes() < largest/20*19; tries++ {
		if tries > 10*volumeAccounts {
			e.Fatalf("the log does not return to %d bytes", largest)
		}
		e.call("sender", "tell filler add 1")
	}
	time.Sleep(time.Second)
	e.Logf("the log has %d of at most %d bytes", m.logBytes(), largest)
	return rounds
}

func (m *machine) logFiles() []string {
	paths, _ := filepath.Glob(filepath.Join(m.options.Raft.Dir, "*.wal"))
	return paths
}

func (m *machine) logBytes() (bytes int64) {
	for _, path := range m.logFiles() {
		if info, err := os.Stat(path); err == nil { // the file may have been released
			bytes += info.Size()
		}
	}
	return bytes
}

// corruptLog kills a process, and overwrites a part of an entry in the middle of its log.
func (e *estate) corruptLog(m *machine) {
	e.crash(m)
	var entries []persist.RecordInfo
	err := persist.Salvage(m.options.Raft.Dir, func() {}, func(r *persist.RecordInfo) error {
		if len(r.Entry.Data) > largeStateBytes && strings.HasSuffix(r.File, ".wal") {
			entries = append(entries, *r)
		}
		return nil
	})
	if err != nil || len(entries) == 0 {
		e.Fatalf("got %d large entries and %v", len(entries), err)
	}
	entry := entries[len(entries)/2]
	file, err := os.OpenFile(filepath.Join(m.options.Raft.Dir, entry.File), os.O_WRONLY, 0)
	if err == nil {
		_, err = file.WriteAt([]byte("bad byte"), entry.Offset+1000)
		err = errors.Join(err, file.Close())
	}
	if err != nil {
		e.Fatal(err)
	}
}

// ctlAt runs raftctl on the directory of a process that is down.
func (e *estate) ctlAt(m *machine, args ...string) {
	e.Helper()
	m.Restart()
	if _, err := runCtl(e.world.System, append(args, m.options.Raft.Dir)...); err != nil {
		e.Fatal(err)
	}
}
