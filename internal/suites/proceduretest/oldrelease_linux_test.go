package proceduretest_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"

	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/internal/suites/proceduretest"
	"example.com/raftactor/raftpb"
)

// The raftctl in a pod is as old as its member, so the script has to apply the limit itself.
func TestADeploymentToKubernetesRefusesTheSameReleasesAsRaftctl(t *testing.T) {
	sampletest.SkipIfQuick(t)
	d := newDesk(t)
	d.write(filepath.Join(d.tools, "kubectl"), `#!/bin/sh
		case $* in
		*--json*) cat status ;;
		*serviceName*) echo kv ;;
		*image*) echo kv:1 ;;
		*--dry-run*) ;;
		*apply*) echo "the rollout begins" && exit 1 ;;
		esac`)
	d.put("kubernetes.yaml", "")
	for minor := 5; minor <= 20; minor++ {
		status := &raftpb.Status{
			Address: "kv-2.kv:7001", Release: fmt.Sprint("0.", minor),
			Members: []*raftpb.MemberInfo{{Address: "kv-1.kv:7001"}},
		}
		d.put("status", `{"members":[`+protojson.MarshalOptions{}.Format(status)+"]}\n")
		want := "the rollout begins"
		if raftstatus.CheckRelease(status) != nil {
			want = "at kv-2.kv:7001 is older than " + raftstatus.LastRelease + ": upgrade it"
		}
		got := d.run(proceduretest.Scripts(t, "kubernetes")["deploy"], "name=kv", "manifests=.")
		if !strings.Contains(got.out, want) {
			t.Errorf("%s: got %q, want %q", status.Release, got.out, want)
		}
	}
}
