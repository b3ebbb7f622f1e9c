package dispatch

import "example.com/raftactor/raftpb"

// deletesGroup reports whether a membership change is a step in the deletion of its group. Clients
// of release 0.4 do not set DeletesGroup. They set both Direct and GroupId, which no other client
// does.
func deletesGroup(m *raftpb.ChangeMembers) bool {
	return m.DeletesGroup || m.Direct && m.GroupId != 0
}
