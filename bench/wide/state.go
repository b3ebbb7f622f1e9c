package main

import (
	"bufio"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

// fillEntries is the number of entries that one command adds, and tinyState the size of a state
// with -quick.
const fillEntries, tinyState = 1000, 2 * fillEntries

// states returns a suite with one member that has a number of records. An operation is a record, so
// a cost that differs between two of these suites grows faster or slower than the state.
func states(nominal int) func(*table) {
	return func(t *table) {
		prefix, count := fmt.Sprint("state/", nominal, "/"), t.size(nominal, tinyState)
		encoded := records.addBaselines(t, prefix, count)
		file := fixture(t, func() string {
			name := filepath.Join(t.tempDir(), "state.json")
			check(os.WriteFile(name, encoded(), 0o600))
			return name
		})
		t.addJob(prefix+"copy+sha256", "", count, func() { copyAndHash(file()) })
		newLargeState(t, prefix, "go-map", count, records.fillGoMap).addAll()
		newLargeState(t, prefix, "Map", count, records.fillMap).addAll()
	}
}

// copyAndHash is the least work of a program that verifies or restores a backup.
func copyAndHash(name string) {
	in, out := must(os.Open(name)), must(os.Create(name+".copy"))
	must(io.Copy(io.MultiWriter(out, sha256.New()), in))
	check(out.Sync())
	check(out.Close())
	check(in.Close())
}

// A largeState adds the rows of one type of state.
type largeState[S any] struct {
	t *table
	// The names of the baselines begin with prefix, and those of the rows continue with kind.
	prefix, kind string
	count        int
	apply        func(*S, fill) (int, error)
	// member and backup are fixtures. backup returns the name of a file.
	member func() *loneMember[S]
	backup func() string
}

// A loneMember is the only voter of its group. A restart replaces its value.
type loneMember[S any] struct {
	*raftactor.Value[S, fill, int]
	options raftactor.Options
}

func newLargeState[S any](
	t *table, prefix, kind string, count int, apply func(*S, fill) (int, error),
) *largeState[S] {
	s := &largeState[S]{t: t, prefix: prefix, kind: kind, count: count, apply: apply}
	s.member, s.backup = fixture(t, s.startMember), fixture(t, s.writeBackup)
	return s
}

func (s *largeState[S]) startMember() *loneMember[S] {
	m := &loneMember[S]{options: s.t.loneOptions()}
	m.Value = s.open(m.options)
	s.t.cleanup(func() { closeValue(m) })
	for k := 0; k < s.count; k += fillEntries {
		must(m.Propose(background, fill{k, k + fillEntries}))
	}
	check(m.Snapshot(background))
	return m
}

// open returns a member that has the state, and that takes no snapshot by itself.
func (s *largeState[S]) open(o raftactor.Options) *raftactor.Value[S, fill, int] {
	o.Limits.SnapshotEntries = raft.Unlimited
	v := must(raftactor.Open(s.t.newSystem(), groupName, o, s.apply))
	check(v.Read(background, func(*S) {}))
	return v
}

func (s *largeState[S]) writeBackup() string {
	file := must(os.Create(filepath.Join(s.t.tempDir(), "wide.backup")))
	w := bufio.NewWriterSize(file, 1<<20)
	check(s.member().Backup(background, w))
	check(w.Flush())
	check(file.Close())
	return file.Name()
}

func (s *largeState[S]) add(name, baseline string, job func()) {
	s.t.addJob(s.prefix+s.kind+"/"+name, s.prefix+baseline, s.count, job)
}

// addBesideCommands adds a job during which single commands find the longest pause.
func (s *largeState[S]) addBesideCommands(name, baseline string, job func(*loneMember[S])) {
	s.add(name, baseline, func() {
		m, over := s.member(), make(chan struct{})
		must(m.Propose(background, fill{0, 1})) // so that the last snapshot is outdated
		go func() {
			defer close(over)
			job(m)
		}()
		// The first command comes early, so that it also meets a short capture.
		for pause := time.Millisecond; ; pause = min(2*pause, 10*time.Millisecond) {
			select {
			case <-over:
				return
			case <-time.After(pause):
				began := time.Now()
				must(m.Propose(background, fill{0, 1}))
				s.t.longestCommand = max(s.t.longestCommand, time.Since(began))
			}
		}
	})
}

func (s *largeState[S]) addSnapshotAndRestart() {
	s.addBesideCommands("snapshot", "json.Marshal", func(m *loneMember[S]) {
		check(m.Snapshot(background))
	})
	s.add("restart", "json.Unmarshal", func() {
		m := s.member()
		s.t.untimed(func() { closeValue(m) })
		m.Value = s.open(m.options)
	})
}

func (s *largeState[S]) addAll() {
	s.addSnapshotAndRestart()
	s.addBesideCommands("backup", "json.Marshal", func(m *loneMember[S]) {
		check(m.Backup(background, io.Discard))
	})
	s.addBesideCommands("join", "json.Unmarshal", s.joinAndLeave)
	s.addBesideCommands("Watch-start", "json.Unmarshal", func(m *loneMember[S]) {
		for _, err := range m.Watch(background) {
			check(err)
			break
		}
	})
	s.addBesideCommands("client-Read", "json.Unmarshal", s.readAsClient)
	s.add("ReadBackup", "json.Unmarshal", func() {
		_, _, err := raftactor.ReadBackup[S](s.backup(), raftactor.Options{})
		check(err)
	})
	s.addRaftctl()
}

func (s *largeState[S]) addRaftctl() {
	t := s.t
	s.add("raftctl-verify", "copy+sha256", func() { t.runRaftctl("verify", s.backup()) })
	s.add("raftctl-restore", "copy+sha256", func() {
		dir := s.backup() + ".restored"
		t.runRaftctl("restore", s.backup(), dir)
		t.untimed(func() { check(os.RemoveAll(dir)) })
	})
	s.add("raftctl-show", "json.Marshal", func() {
		t.runRaftctlAt(s.member().options.Address, "show")
	})
	s.add("raftctl-show-backup", "json.Unmarshal", func() { t.runRaftctl("show", s.backup()) })
}

func (s *largeState[S]) joinAndLeave(m *loneMember[S]) {
	o := s.t.foundingOptions()
	o.Dir, o.Address = must(os.MkdirTemp(s.t.dir, "")), freeAddress()
	o.Join, o.Learner = m.options.Address, true
	check(s.open(o).Leave(background))
	check(os.RemoveAll(o.Dir))
}

func (s *largeState[S]) readAsClient(m *loneMember[S]) {
	v := must(
		raftactor.Connect(s.t.newSystem(), groupName, m.options.Address, patientOptions(), s.apply))
	defer closeValue(v)
	check(v.Read(background, func(*S) {}))
}
