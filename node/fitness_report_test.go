package node

import "testing"

func TestAPriorityWithoutAConditionReachesTheLeader(t *testing.T) {
	s := start(t, given{}).follows(2, 5)
	s.does(&Fitness{Priority: 7})
	actions, _ := s.Node.Step(&Receive{Message: &Heartbeat{Header: s.from(2, 5), Round: 1}})
	got := actions[0].(*Send).Message.(*HeartbeatReply).Fitness
	equal(t, "the fitness", got, Fitness{Condition: ConditionFit, Priority: 7})
}
