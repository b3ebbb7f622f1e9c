package routing

import (
	"slices"
	"testing"
	"time"
)

func TestAFormerMemberKeepsItsRowOnlyWhileItIsAsked(t *testing.T) {
	withRouter(t, members(1), func(t *testing.T, f *fixture) {
		all := members(1, 2, 3)
		given, used, unused := all[0], all[1], all[2]
		f.recordRequest(given)
		f.recordRequest(unused)
		time.Sleep(2 * rowLife)
		f.recordRequest(used)
		f.setMembers(statusOf(1, 1))
		var got []string
		for _, r := range f.rows {
			got = append(got, r.member.Address)
		}
		if want := []string{"a:1", "b:1"}; !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	})
}
