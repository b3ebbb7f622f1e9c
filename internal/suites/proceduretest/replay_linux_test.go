package proceduretest_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/encoding/protojson"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/internal/suites/proceduretest"
)

// statusOfAChangedReplay returns the status of a member that has restarted with a changed program.
func statusOfAChangedReplay(t *testing.T) (status *raft.Status) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		o := raftactor.Options{Dir: t.TempDir()}
		for fee, system := range []*actor.ActorSystem{w.System(), w.System()} {
			v, err := raftactor.Open(system, "bank", o, func(_ *int, n int) (int, error) {
				return n - fee, nil
			})
			if err == nil {
				_, err = v.Propose(t.Context(), 100)
			}
			if err == nil {
				status, err = v.Status(t.Context())
			}
			if err != nil || v.Close(t.Context()) != nil {
				t.Fatal(err)
			}
		}
	})
	return status
}

func TestNoScriptTakesASnapshotOfAChangedReplay(t *testing.T) {
	sampletest.SkipIfQuick(t)
	status := protojson.MarshalOptions{}.Format(statusOfAChangedReplay(t))
	for name, run := range map[string]func(desk) string{
		"restart": func(d desk) string { return d.runExample("restart", "compare=no").out },
		"skip":    func(d desk) string { return d.runExample("skip").out },
		"correct": func(d desk) string {
			return d.run(proceduretest.Scripts(t, "kubernetes")["correct"], "name=kv", "manifests=.").out
		},
	} {
		d := newDesk(t)
		d.put("status", status)
		d.put("kubernetes.yaml", "")
		d.write(filepath.Join(d.tools, "ssh"), "#!/bin/sh\ncase $2 in grep*) exit 1 ;; esac")
		// The script waits for a peer's confirmation in vain, so its first pause ends it.
		d.write(filepath.Join(d.tools, "sleep"), "#!/bin/sh\necho 'the script waits' && exit 1")
		for _, tool := range []string{"raftctl", "kubectl"} {
			d.write(filepath.Join(d.tools, tool), `#!/bin/sh
				case $* in
				*--json*) cat status ;;
				*serviceName*) echo kv ;;
				*image*) echo kv:1 ;;
				*'-o name'*) echo pod/kv-1 ;;
				*'groups list'*) echo bank ;;
				esac`)
		}
		out := run(d)
		if !strings.Contains(out, "the script waits") || strings.Contains(out, "raftctl snapshot") {
			t.Errorf("%s: got\n%swant a wait, and no snapshot", name, out)
		}
	}
}
