package wire

import (
	"testing"

	"example.com/raftactor/internal/suites/repotest"
)

func TestReleasedMessagesStay(t *testing.T) {
	for _, fact := range repotest.LostFacts(t, repotest.MessageFacts("raftactor.durable")) {
		t.Errorf("released, but changed or removed: %s", fact)
	}
}
