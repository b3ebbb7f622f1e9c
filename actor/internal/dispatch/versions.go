package dispatch

import (
	"example.com/raftactor/actor/internal/health"
	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// allowVersion reports whether the group has reached the application version that a command needs.
// A leader first tries to raise the group's version, if that is too low.
func (d *Dispatcher) allowVersion(version uint32) bool {
	if d.member.Node.Role() == node.Leader && version > d.usableVersion() {
		d.member.Step(&node.RequireVersion{Version: version})
	}
	return version <= d.usableVersion()
}

// usableVersion returns the highest version of commands that this member appends or forwards now.
func (d *Dispatcher) usableVersion() uint32 {
	if d.member.Node.Role() != node.Leader {
		return d.member.Node.ReachedVersion()
	}
	return d.member.Node.Configuration().Version
}

// versionRejection returns the rejection of a command whose version the group has not reached.
func (d *Dispatcher) versionRejection(c *request.Request) *raftpb.Rejected {
	if d.waiting.isVersionDue(c) {
		return reject.ForNow(raftpb.Code_CHANGE_IN_PROGRESS, raftpb.Outcome_NOT_APPLIED,
			"the leader cannot raise the group's version to %d during another change; try again",
			c.Version)
	}
	return reject.ForNow(raftpb.Code_CHANGE_IN_PROGRESS, raftpb.Outcome_NOT_APPLIED,
		"the command needs version %d, and the group has version %d: upgrade all members; %s",
		c.Version, d.member.Node.ReachedVersion(), health.AbsentMemberAdvice)
}
