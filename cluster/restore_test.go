package raftcluster

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/internal/resources/rescue"
)

func TestTokensGrowAfterTheRestoreOfAnOldBackup(t *testing.T) {
	simtest.Run(t, func(t *testing.T, _ *simtest.World) {
		o, kind := founders(t, 1, 2*time.Second)[0], newKind(nil)
		n := startAll(t, []Options{o}, kind)[0]
		file, err := os.Create(filepath.Join(t.TempDir(), "backup"))
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(n.provider.group().Backup(t.Context(), file),
			file.Close()); err != nil {
			t.Fatal(err)
		}
		var highest Token
		for range 20 { // more epochs than the restored group needs for its start
			highest = n.token(t, "g")
			n.drainShardOf("g")
		}
		n.stop()

		o.Raft.Dir = t.TempDir()
		backup, err := rescue.OpenBackup(file.Name(), o.Raft.Dir)
		if err != nil {
			t.Fatal(err)
		}
		_, err = rescue.Restore(o.Raft.Dir, 1, backup)
		if err := errors.Join(err, backup.Close()); err != nil {
			t.Fatal(err)
		}
		if got := start(t, o, kind).token(t, "g"); got <= highest {
			t.Errorf("got the token %d after %d", got, highest)
		}
	})
}
