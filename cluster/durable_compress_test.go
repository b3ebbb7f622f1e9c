package raftcluster

import (
	"os"
	"path/filepath"
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor/internal/harness/simtest"
)

func TestPartitionsRestoreTheirCompressedSnapshots(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(1)[0]
		p.Options.Compress, p.Options.Limits.SnapshotEntries = true, 4
		identities := []string{"ann", "bob", "eve", "joe", "kim", "sue"}
		deposit := func(n *node, amount int64, want string) {
			for _, identity := range identities {
				reply, err := n.Request(identity, "Purse", wrapperspb.Int64(amount))
				if got, _ := reply.(*wrapperspb.StringValue); err != nil || got.GetValue() != want {
					t.Errorf("%s: got %s and %v, want %s", identity, got.GetValue(), err, want)
				}
			}
		}
		n := startPurses(t, p, (*purse).deposit)
		deposit(n, 10, "{10 1 {10 2}}")
		deposit(n, 5, "{15 2 {5 2}}")
		n.stop()

		files, _ := filepath.Glob(filepath.Join(p.Options.Dir, "snapshots", "*.snap"))
		if len(files) < 3 {
			t.Errorf("got the snapshots %v, want those of the cluster and of two partitions", files)
		}
		for _, name := range files {
			if file, err := os.ReadFile(name); err != nil || file[8] != 2 {
				t.Errorf("%s is not of version 2: %v", name, err)
			}
		}
		p.Restart()
		p.Options.Compress = false
		deposit(startPurses(t, p, (*purse).deposit), 0, "{15 2 {5 2}}")
	})
}
