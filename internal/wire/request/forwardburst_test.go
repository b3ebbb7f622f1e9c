package request

import (
	"testing"

	"example.com/raftactor/raftpb"
)

func TestARejectionOfAWholeBurstKeepsItsOutcome(t *testing.T) {
	var outcome raftpb.Outcome
	onAnswer := func(part []byte) {
		_ = readReplies(part, 1, func(_ int, r *Reply) { outcome = r.Rejected.GetOutcome() })
	}
	b, err := decodeBurst(encodedBurst(Order{}, "a"), onAnswer)
	if err != nil {
		t.Fatal(err)
	}
	err = b.request.Forward(nil, nil).Reply(&raftpb.Rejected{
		Code: raftpb.Code_TOO_LARGE, Outcome: raftpb.Outcome_UNKNOWN,
	})
	if err != nil || outcome != raftpb.Outcome_UNKNOWN {
		t.Errorf("got %v and the error %v, want an unknown outcome", outcome, err)
	}
}
