package enginetest_test

import (
	"testing"

	"example.com/raftactor/internal/engine/actortest/testmain"
)

func TestMain(m *testing.M) { testmain.Run(m) }
