package group

import (
	"fmt"
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/contract/registry"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/raftpb"
)

// A backup that accepted such a list would lack the closed groups without a word.
func TestAListOfADifferentScopeIsRejected(t *testing.T) {
	system := actor.NewActorSystem()
	defer system.Shutdown()
	listOpenGroups := actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(*raftpb.ListGroups); ok {
			ctx.Respond(&raftpb.GroupList{Scope: raftpb.ListGroups_OPEN})
		}
	})
	if _, err := system.Root.SpawnNamed(listOpenGroups, registry.AgentName); err != nil {
		t.Fatal(err)
	}
	if _, err := ListAt(t.Context(), system, ""); err != nil {
		t.Errorf("got %v for the open groups, want their list", err)
	}
	_, err := ListScopeAt(t.Context(), system, "", raftpb.ListGroups_STORED)
	if !strings.Contains(fmt.Sprint(err), raftstatus.UpgradeRemedy) {
		t.Errorf("got %v for the stored groups, want the advice to upgrade", err)
	}
}
