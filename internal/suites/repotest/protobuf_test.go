package repotest_test

import (
	"testing"

	_ "example.com/raftactor" // registers the messages
	"example.com/raftactor/internal/suites/repotest"
)

func TestReleasedMessagesStay(t *testing.T) {
	for _, fact := range repotest.LostFacts(t, repotest.MessageFacts("raftactor.")) {
		t.Errorf("released, but changed or removed: %s", fact)
	}
}
