package link

import (
	"strings"

	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A failure is the reason why the latest member of a group has ended.
type failure struct {
	id     node.ID
	reason string
}

// failuresMax limits the groups whose failure a transport remembers.
const failuresMax = 1 << 14

// RecordFailure keeps the reason of the member's end for clients, until its group has a member here
// again. The raft actor calls it before Leave.
func (m *member) RecordFailure(reason error) {
	line, _, _ := strings.Cut(reason.Error(), "\n") // without the stack of a panic
	m.t.mu.Lock()
	defer m.t.mu.Unlock()
	if len(m.t.failures) < failuresMax {
		m.t.failures[m.group] = failure{m.id, shorten(line)}
	}
}

// ForgetFailure drops the reason for a group that has been deleted.
func (t *Transport) ForgetFailure(group string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.failures, group)
}

// describeFailure returns why a raft actor has failed, or nil. It needs the right to a status.
func (r *caller) describeFailure(name string) []byte {
	t := r.conn.t
	n, _ := ParseName(name)
	t.mu.RLock()
	f, hasFailed := t.failures[n.Group]
	t.mu.RUnlock()
	if !hasFailed || !n.matches(MemberName{n.Group, f.id}) ||
		t.cfg.Authorize(r.conn.identity, Request{n.Group, f.id, &raftpb.GetStatus{}}) != nil {
		return nil
	}
	return []byte("the member has failed: " + f.reason)
}
