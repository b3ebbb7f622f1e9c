package repotest_test

import (
	"testing"

	_ "example.com/raftactor" // registers the messages
	"example.com/raftactor/internal/suites/repotest"
	_ "example.com/raftactor/remote/remoting" // and so does this package
)

func TestReleasedMessagesStay(t *testing.T) {
	repotest.ExpectReleasedMessages(t, "raftactor.")
}
