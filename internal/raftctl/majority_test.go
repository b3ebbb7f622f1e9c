package raftctl

import (
	"strings"
	"testing"

	"example.com/raftactor"
)

func TestTheStatusShowsPrioritiesAndUnfitMembers(t *testing.T) {
	simulate(t, func(t *testing.T) {
		hosts := startTenantHosts(t, func(k int, o *raftactor.Options) {
			o.Insecure, o.Priority = true, []int{5, 0, raftactor.NeverLeads}[k]
		})
		at := hosts[0].options.Address
		timed(t, exitOK, "leads no group", "process", "drain", "--insecure", "--at", at)
		timed(t, exitOK, "member 1 has the priority 5, and is unfit to lead: its process is "+
			"drained\nmember 3 never leads\n", "status", "--group", "g0000", "--insecure", "--at", at)
	})
}

func TestADrainWarnsOfGroupsThatNeedTheProcess(t *testing.T) {
	simulate(t, func(t *testing.T) {
		hosts := startTenantHosts(t, func(_ int, o *raftactor.Options) { o.Insecure = true })
		drain := []string{"process", "drain", "--insecure", "--at", hosts[0].options.Address}
		if code, _, stderr := ctl(drain...); code != exitOK || stderr != "" {
			t.Errorf("got %d and %q, want no warning", code, stderr)
		}
		must(t, hosts[2].values["g0001"].Close(t.Context()))
		hosts[0].expectTotals(0, 7)
		const want = "1 group would have no majority: g0001\n"
		if code, _, stderr := ctl(drain...); code != exitOK || !strings.HasSuffix(stderr, want) {
			t.Errorf("got %d and %q, want %q", code, stderr, want)
		}
	})
}
