package health

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"example.com/raftactor/raftpb"
)

// parseProblems parses words of the form KIND/MEMBER<CAUSE. The last two parts are optional.
func parseProblems(text string) (problems []*raftpb.Problem) {
	for word := range strings.FieldsSeq(text) {
		word, cause, _ := strings.Cut(word, "<")
		kind, member, _ := strings.Cut(word, "/")
		id, _ := strconv.ParseUint(member, 10, 64)
		problems = append(problems, &raftpb.Problem{
			Kind: raftpb.Problem_Kind(raftpb.Problem_Kind_value[kind]), Member: id,
			Cause: raftpb.Problem_Kind(raftpb.Problem_Kind_value[cause]),
		})
	}
	return problems
}

func TestEachEffectNamesItsRootCause(t *testing.T) {
	for name, c := range map[string]struct{ reported, want string }{
		"a full disk": {
			"SNAPSHOT_FAILED<DISK_NEARLY_FULL CATCHING_UP DISK_FULL DISK_NEARLY_FULL",
			"SNAPSHOT_FAILED<DISK_FULL CATCHING_UP<DISK_FULL DISK_FULL DISK_NEARLY_FULL<DISK_FULL",
		},
		"failed snapshots that fill the disk": {
			"SNAPSHOT_FAILED DISK_NEARLY_FULL", "SNAPSHOT_FAILED DISK_NEARLY_FULL",
		},
		"a snapshot whose disk has room again": {
			"SNAPSHOT_FAILED<DISK_NEARLY_FULL", "SNAPSHOT_FAILED",
		},
		"full disks here and elsewhere": {
			"DISK_FULL/2 DISK_FULL", "DISK_FULL/2<DISK_FULL DISK_FULL",
		},
		"a full disk elsewhere, and a stalled one here": {
			"DISK_FULL/2 STORAGE_STALLED", "DISK_FULL/2 STORAGE_STALLED",
		},
		"a stalled disk and a stalled machine": {
			"STORAGE_STALLED MACHINE_STALLED", "STORAGE_STALLED MACHINE_STALLED",
		},
		"a slow machine at each member": {
			"QUEUE_NEARLY_FULL MACHINE_BEHIND/1 MACHINE_BEHIND",
			"QUEUE_NEARLY_FULL<MACHINE_BEHIND MACHINE_BEHIND/1<MACHINE_BEHIND MACHINE_BEHIND",
		},
		"too many requests": {
			"QUEUE_NEARLY_FULL QUEUE_NEARLY_FULL OVERLOADED",
			"QUEUE_NEARLY_FULL<OVERLOADED QUEUE_NEARLY_FULL<OVERLOADED OVERLOADED",
		},
		"a join": {
			"AWAITING_VOTE MACHINE_BEHIND CATCHING_UP",
			"AWAITING_VOTE<CATCHING_UP MACHINE_BEHIND<CATCHING_UP CATCHING_UP",
		},
		"a member that its leader cannot reach": {
			"NO_LEADER TRANSPORT/1", "NO_LEADER<TRANSPORT TRANSPORT/1",
		},
		"no leader, and a certificate that expires soon": {
			"NO_LEADER TRANSPORT", "NO_LEADER TRANSPORT",
		},
	} {
		t.Run(name, func(t *testing.T) {
			reported := parseProblems(c.reported)
			got, want := fmt.Sprint(withCauses(reported)), fmt.Sprint(parseProblems(c.want))
			if got != want {
				t.Errorf("got %s, want %s", got, want)
			}
			if fmt.Sprint(reported) != fmt.Sprint(parseProblems(c.reported)) {
				t.Errorf("the argument has changed to %v", reported)
			}
		})
	}
}

// Otherwise two problems could hide each other, and a report would show none.
func TestEachEffectComesAfterItsCauses(t *testing.T) {
	for k, effect := range knownEffects {
		for _, later := range knownEffects[k:] {
			if slices.Contains(effect.causes, later.kind) {
				t.Errorf("%v does not come after its cause %v", effect.kind, later.kind)
			}
		}
	}
}
