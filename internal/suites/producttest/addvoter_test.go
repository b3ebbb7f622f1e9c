package producttest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/simtest"
)

func TestAddVoterNamesAProcessWithAGroupOfItsOwn(t *testing.T) {
	for name, id := range map[string]uint64{"the added ID": 2, "no ID": 0} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				v, loner := openSum(t, w.Processes(1)...)[0], w.Process()
				loner.Options.ID = id
				loner.Options.Founders = fmt.Sprint(max(id, 1), "=", loner.Address)
				add(t, openSumIn(t, loner, addUp), 0)
				err := v.AddVoter(timeout(t, 3*time.Second), 2, loner.Address)
				if !errors.Is(err, context.DeadlineExceeded) ||
					!strings.Contains(err.Error(), "a group of its own") {
					t.Errorf("got %v, want a timeout that names the second group", err)
				}
			})
		})
	}
}
