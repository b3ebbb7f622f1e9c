package feed

import (
	"testing"
	"testing/synctest"

	"example.com/raftactor/internal/contract/hooks"
)

func TestAnInstalledSnapshotMakesTheCommandsBeforeItDurable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		archive := new(fakeArchive)
		h := newHistory(newBudget(t, 64<<20), archive)
		add(h, 3, 10)
		h.Skip(hooks.Position{Index: 100})
		synctest.Wait()
		if got := archive.durableIndex(); got != 3 {
			t.Errorf("the commands up to %d are durable, want 3", got)
		}
	})
}
