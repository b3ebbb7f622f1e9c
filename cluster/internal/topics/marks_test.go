package topics

import (
	"fmt"
	"testing"
)

func TestALegacyRevivesWhatNoLaterUnsubscriptionMayHaveEnded(t *testing.T) {
	var all []Subscription
	for i := range 2000 { // several batches
		all = append(all, Subscription{Topic: "news", Sort: Grain, Scope: "k", Name: fmt.Sprint(i)})
	}
	var old, founder, next Table
	for _, table := range []*Table{&old, &founder} {
		table.Apply(Change{Add: all}, 1)
		table.Apply(Change{Remove: all[:1000], UnsubscribedAt: 100}, 2)
	}
	ended := all[1000]
	founder.Apply(Change{Remove: []Subscription{ended}, UnsubscribedAt: 50}, 3) // a slow clock
	for _, change := range append(founder.Legacy(false), old.Legacy(true)...) {
		next.Apply(change, 1)
	}
	for i, s := range all {
		if want := i >= 1000 && s.bucket() != ended.bucket(); next.Has(s) != want {
			t.Errorf("subscription %d: got the presence %t", i, !want)
		}
	}
}

func TestAnUnusedTableLeavesNoLegacy(t *testing.T) { // a command would raise the group's version
	if got := new(Table).Legacy(true); len(got) > 0 {
		t.Errorf("got %v", got)
	}
}

func TestTheBucketOfASubscriptionNeverChanges(t *testing.T) {
	s := Subscription{Topic: "news", Sort: Grain, Scope: "Mailer", Name: "ann"}
	if got := s.bucket(); got != 185 {
		t.Errorf("got %d", got)
	}
}
