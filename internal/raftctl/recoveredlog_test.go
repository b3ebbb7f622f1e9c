package raftctl

import (
	"testing"
)

func TestEachMemberOfARecoveredGroupStreamsFromTheStart(t *testing.T) {
	simulate(t, func(t *testing.T) {
		p, lists := securedLists(t)
		for _, v := range lists {
			must(t, v.Close(t.Context()))
		}
		mustCtl(t, "recover", "--all", p[0].Options.Dir, "--yes")
		for k := range p {
			if k > 0 {
				p[k].Options.Dir = t.TempDir()
			}
			lists[k] = reopenList(t, p[k])
		}
		for k, v := range lists {
			expectList(t, v, "a")
			if got, err := itemsAfter(p[k].System, v, 0, 1); got != "a" {
				t.Errorf("member %d: got %q and %v, want the first command", k+1, got, err)
			}
		}
	})
}
