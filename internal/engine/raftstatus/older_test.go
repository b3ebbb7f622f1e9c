package raftstatus

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"example.com/raftactor/internal/engine/rafterr"
	"example.com/raftactor/raftpb"
)

func TestConsentAndLeadersAreReadFromFieldsOrFromTheTextsOfOlderReleases(t *testing.T) {
	const consent = "this founder has no data, and is ready for the import: founder 1"
	for p, want := range map[*raftpb.Problem]bool{
		{AwaitedImport: &raftpb.Problem_AwaitedImport{}}:                true,
		{Kind: raftpb.Problem_FOUNDING, Detail: consent}:                true,
		{Kind: raftpb.Problem_FOUNDING, Detail: rafterr.NotFoundedText}: false,
	} {
		if got := ConsentsToImport(&raftpb.Status{Problems: []*raftpb.Problem{p}}); got != want {
			t.Errorf("%v: got the consent %t, want %t", p, got, want)
		}
	}
	change := &raftpb.Event_LeaderChange{Leader: 2, Term: 5}
	for e, want := range map[*raftpb.Event]*raftpb.Event_LeaderChange{
		{LeaderChange: change}:                   change,
		{Text: "leader changed leader=2 term=5"}: change,
		{Text: "member started term=5"}:          nil,
	} {
		if got := LeaderChangeOf(e); !proto.Equal(got, want) {
			t.Errorf("%v: got %v, want %v", e, got, want)
		}
	}
}

func TestTheTextsOfOlderReleasesShowWhatPreventsAStart(t *testing.T) {
	const reload = "cannot reload the TLS files; the old ones stay in use: "
	for text, want := range map[string]bool{
		reload + "private key does not match public key":                true,
		reload + `System is "a", but the certificate is for system "b"`: false,
		"the TLS certificate has expired at 2000-01-01T00:00:00Z":       true,
		"the TLS certificate expires at 2000-01-01T00:00:00Z":           false,
		"the snapshot at 8 is damaged; do not restart the member":       true,
		"the snapshot at 8 has written nothing":                         false,
	} {
		if got := PreventsStart(&raftpb.Problem{Detail: text}, false); got != want {
			t.Errorf("%s: got %t, want %t", text, got, want)
		}
	}
}
