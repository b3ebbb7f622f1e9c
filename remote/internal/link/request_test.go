package link

import (
	"slices"
	"strings"
	"testing"

	"example.com/raftactor/raftpb"
)

func TestEveryMessageIsClassified(t *testing.T) {
	noRequests := strings.Fields(`Proposed SessionOpened Answer IsReady SubscriptionStarted Applied
		SubscriptionEnded MembersChanged LeadershipTransferred SnapshotTaken SnapshotPart Status
		Latency SavedSnapshot SnapshotTransfer Event Problem MemberInfo Queues Rejected Failure`)
	ofClients := strings.Fields(`Propose OpenSession Query AwaitReady Subscribe GrantCredit
		Unsubscribe GetStatus`)
	all := (&raftpb.Propose{}).ProtoReflect().Descriptor().ParentFile().Messages()
	for i := range all.Len() {
		name, fullName := string(all.Get(i).Name()), string(all.Get(i).FullName())
		_, err := DecodeRequest(fullName, nil)
		if (err != nil) != slices.Contains(noRequests, name) {
			t.Errorf("%s must be either in requests or in noRequests", name)
		}
		message, err := DecodeMessage(fullName, nil)
		if want := !slices.Contains(ofClients, name); err != nil || NeedsMember(message) != want {
			t.Errorf("NeedsMember(%s): got %v, %v, want %v", name, NeedsMember(message), err, want)
		}
	}
}
