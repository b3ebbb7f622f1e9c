package client

import (
	"testing"
	"time"

	"example.com/raftactor/internal/engine/actortest"
)

// During a rolling upgrade, each command is refused several times in a second. From the second
// second on, each refusal also asks whether the session is full, which must not visit all commands.
func TestCommandsThatWaitForAnUpgradeCostNoMoreAfterASecond(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Scheduler.Trace = nil
	client := clientOf(f, Config{Version: new(uint32)}, leader)
	defer client.Close()
	f.End(f.Proposes(t.Context(), client, "opens"))
	*client.version = 1
	for range inFlightMaxDefault {
		f.Proposes(t.Context(), client, "needs the upgrade")
	}
	timeOfASecond := func() time.Duration {
		began := time.Now()
		f.Pass(int(time.Second / actortest.Step))
		return time.Since(began)
	}
	first, second := timeOfASecond(), timeOfASecond()
	if t.Log(first, second); second > 4*first+100*time.Millisecond {
		t.Errorf("the second second has taken %v of work, and the first one %v", second, first)
	}
}
