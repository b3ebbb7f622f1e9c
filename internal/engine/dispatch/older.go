package dispatch

import "example.com/raftactor/raftpb"

// deletesGroup reports whether a change is a step in the deletion of its group. Release 0.4 marks
// it by two fields that no other client sets together.
func deletesGroup(m *raftpb.ChangeMembers) bool {
	return m.DeletesGroup || m.Direct && m.GroupId != 0
}
