package registry

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestTheStatesOfAMemberDecideWhereItsGroupAppears(t *testing.T) {
	for name, c := range map[string]struct {
		states                      State
		isNamed, isInUse, isErasing bool
	}{
		"running":               {Spawned | Running | Owned, true, true, false},
		"stopping":              {Spawned, true, true, false},
		"failed":                {Failed | Owned, true, false, false},
		"being erased":          {Spawned | Owned | erasing, false, true, true},
		"failed, being erased":  {Failed | Owned | erasing, true, true, true},
		"erased, but not ended": {Owned, false, false, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			r, m := &Registry{byGroup: map[string][]*Member{}}, &Member{Group: "g"}
			r.Set(m, c.states, true)
			got := [3]bool{slices.Contains(r.Names(), "g"), r.IsInUse("g"), r.IsErasing("g")}
			if want := [3]bool{c.isNamed, c.isInUse, c.isErasing}; got != want {
				t.Errorf("%s: got named, in use and erasing %v, want %v", name, got, want)
			}
			if r.Set(m, c.states, false); len(r.byGroup) > 0 {
				t.Errorf("%s: got %v without a state, want no entry", name, r.byGroup)
			}
		})
	}
}

func TestANameIsFreeWhenItsLastErasureHasEnded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, m := &Registry{byGroup: map[string][]*Member{}}, &Member{Group: "g"}
		start := time.Now()
		time.AfterFunc(time.Second, r.BeginErasure(m))
		time.AfterFunc(2*time.Second, r.BeginErasure(m))
		if isInUse, took := r.IsInUse("g"), time.Since(start); isInUse || took != 2*time.Second {
			t.Errorf("got in use: %t after %v, want a free name after 2s", isInUse, took)
		}
	})
}
