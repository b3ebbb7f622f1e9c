package looptest_test

import (
	"testing"

	"example.com/raftactor/internal/harness/actortest/testmain"
)

func TestMain(m *testing.M) { testmain.Run(m) }
