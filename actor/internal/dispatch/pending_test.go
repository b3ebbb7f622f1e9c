package dispatch

import (
	"testing"
	"time"

	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/memory"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
)

func TestAMemberIsDueAtTheFirstDeadline(t *testing.T) {
	cfg := config.Config{Group: "g", ID: 1}.WithDefaults()
	storage, err := memory.NewStore().Open(cfg.Group, cfg.ID)
	if err != nil {
		t.Fatal(err)
	}
	defer storage.Close()
	n, err := node.New(cfg.NodeConfig(), storage.Log())
	if err != nil {
		t.Fatal(err)
	}
	admitted := admittedRequests{Member: &core.Member{Config: cfg, Node: n}}
	admitted.expire(false, false)
	for _, timeout := range []time.Duration{time.Hour, 300 * time.Millisecond} {
		if rejected := admitted.admit(&request.Request{Timeout: timeout}); rejected != nil {
			t.Fatal(rejected)
		}
		want := int64(min(cfg.Ticks(timeout)+1, cfg.Ticks(time.Second)))
		if got := admitted.ticksUntilDue(); got != want {
			t.Errorf("got %d ticks with a timeout of %v, want %d", got, timeout, want)
		}
	}
}
