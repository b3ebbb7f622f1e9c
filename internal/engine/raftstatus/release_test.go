package raftstatus

import (
	"testing"

	"example.com/raftactor/raftpb"
)

func TestTheReleasesUpTo010AreBefore011(t *testing.T) {
	for release, want := range map[string]bool{
		"": true, "0.5-dev": true, "0.9": true, "0.10": true, Release: false, "1.0": false,
	} {
		if got := IsBefore011(&raftpb.Status{Release: release}); got != want {
			t.Errorf("%q: got %t, want %t", release, got, want)
		}
	}
}
