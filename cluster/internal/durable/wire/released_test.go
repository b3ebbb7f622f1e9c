package wire

import (
	"testing"

	"example.com/raftactor/internal/suites/repotest"
)

func TestReleasedMessagesStay(t *testing.T) {
	repotest.ExpectReleasedMessages(t, "raftactor.durable")
}
