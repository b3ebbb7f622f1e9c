package producttest

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"

	"example.com/raftactor/internal/simtest"
)

// FailNow of a test ends its goroutine by runtime.Goexit, also in a function that a member calls.

func TestAnApplyFunctionThatEndsItsGoroutineFailsItsMember(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		all := newWard(t, w, func(int) {
			time.Sleep(time.Second)
			runtime.Goexit()
		})
		all.infect()
		if err := all.members[0].Err(); !strings.Contains(fmt.Sprint(err), "runtime.Goexit") {
			t.Errorf("got %v, want the cause", err)
		}
		must(t, all.members[0].Close(patient(t)))
		must(t, all.members[1].Delete(patient(t)))
		all.expectDeleted(1, 2)
	})
}
