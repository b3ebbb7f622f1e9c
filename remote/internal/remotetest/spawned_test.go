package remotetest

import (
	"strings"
	"testing"

	"example.com/raftactor"
	raftremote "example.com/raftactor/remote"
)

func TestTheListOfGroupsExplainsThatItOmitsMembersOfSpawn(t *testing.T) {
	conns, err := raftremote.Start(newSystem(),
		raftremote.Config{Listen: "127.0.0.1:0", Insecure: true})
	check(t, err)
	defer conns.Stop(t.Context())
	o := raftactor.Options{Insecure: true}
	_, err = raftactor.GroupsAt(t.Context(), newSystem(), conns.Address(), o)
	if err == nil || !strings.Contains(err.Error(), "raft.Spawn") {
		t.Errorf("got %v, want an error that names raft.Spawn", err)
	}
}
