package producttest

import (
	"bytes"
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/internal/harness/waittest"
)

// setAddress returns the stored text, so the result for its client has it, too.
func setAddress(stored *string, address string) (string, error) {
	*stored = address
	return address, nil
}

func hasFileWith(t *testing.T, dir, text string) (isFound bool) {
	must(t, filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			content, _ := os.ReadFile(path) // the store may have removed the file since
			isFound = isFound || bytes.Contains(content, []byte(text))
		}
		return err
	}))
	return isFound
}

// The test follows "Erasing deleted data" in docs/operating/disks.md.
func TestTheStepsOfTheManualEraseDeletedData(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		const address = "ann@example.com"
		p := w.Processes(3)
		values := make([]*raftactor.Value[string, string, string], len(p))
		open := func(k int) {
			v, err := raftactor.Open(p[k].System, "users", p[k].Options, setAddress)
			must(t, err)
			t.Cleanup(func() { v.Close(context.Background()) })
			values[k] = v
		}
		set := func(k int, text string) {
			_, err := values[k].Propose(patient(t), text)
			must(t, err)
		}
		restartEach := func(whileDown func(*raftactor.Options)) {
			for k := range p {
				must(t, values[k].Close(patient(t)))
				whileDown(&p[k].Options)
				p[k].Restart()
				open(k)
				waittest.Until(t, "the member is ready", func() bool {
					s, err := values[k].LeaderStatus(patient(t))
					isLearner := func(m *raft.MemberInfo) bool { return !m.Voter }
					return err == nil && len(s.Members) == len(p) &&
						!slices.ContainsFunc(s.Members, isLearner) &&
						values[k].Health(patient(t)) == nil
				})
			}
		}
		snapshotEach := func() {
			for _, v := range values {
				must(t, v.Read(patient(t), func(*string) {}))
				must(t, v.Snapshot(patient(t)))
			}
		}
		expectCopies := func(when string, want bool) {
			t.Helper()
			var backup bytes.Buffer
			must(t, values[0].Backup(patient(t), &backup))
			if bytes.Contains(backup.Bytes(), []byte(address)) {
				t.Errorf("%s: got the address in a backup", when)
			}
			for _, one := range p {
				if got := hasFileWith(t, one.Options.Dir, address); got != want {
					t.Errorf("%s: got the address at %s: %t, want %t", when, one.Address, got, want)
				}
			}
		}
		for k := range p {
			open(k)
		}
		set(0, address)
		set(1, "")
		snapshotEach()
		expectCopies("after the deletion", true)
		for _, one := range p {
			if !hasFileWith(t, filepath.Join(one.Options.Dir, "history"), address) {
				t.Errorf("the history at %s lacks the address", one.Address)
			}
		}

		restartEach(func(o *raftactor.Options) {
			o.Limits.SessionsMax, o.Limits.RetainEntries = 1, 1
		})
		set(2, "harmless")
		snapshotEach()
		restartEach(func(o *raftactor.Options) {
			o.Limits = raft.Limits{}
			must(t, os.RemoveAll(o.Dir))
		})
		expectCopies("after the steps", false)
		must(t, values[0].Read(patient(t), func(stored *string) {
			if *stored != "harmless" {
				t.Errorf("got the state %q, want the last command's", *stored)
			}
		}))
	})
}
