package link

import (
	"testing"

	"example.com/raftactor/node"
)

func TestAClaimNeedsTheGroupID(t *testing.T) {
	for name, test := range map[string]struct {
		group node.GroupID
		proof []byte
		want  bool
	}{
		"right":          {7, proofOf(7, 2, "new"), true},
		"another group":  {7, proofOf(8, 2, "new"), false},
		"another member": {7, proofOf(7, 3, "new"), false},
		"another system": {7, proofOf(7, 2, "other"), false},
		"not founded":    {0, proofOf(0, 2, "new"), false},
	} {
		s := startSystem(t, nil)
		configuration := node.NewConfiguration(node.Member{ID: 2, System: "old"})
		configuration.Group = test.group
		register(t, s, 1).Configure(configuration)
		c := &conn{t: s.Transport, identity: Identity{System: "new"}}
		c.receiveClaim(&claim{group: "g", from: 2, to: 1, proof: string(test.proof)})
		if got := s.member("g", 1).mayRunIn(2, "new"); got != test.want {
			t.Errorf("%s: got %v, want %v", name, got, test.want)
		}
	}
}
