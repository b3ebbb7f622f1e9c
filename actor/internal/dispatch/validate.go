package dispatch

import (
	"example.com/raftactor/actor/internal/apply"
	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// minIndexLeadMax limits how far a read's MinIndex may be after the member's last log index. A read
// beyond the limit is rejected, because it would only wait until its deadline.
const minIndexLeadMax = 1 << 20

// validate returns the rejection of an invalid request, or nil. It gives a command without a
// version this member's Config.Version.
func (d *Dispatcher) validate(c *request.Request) *raftpb.Rejected {
	if add, ok := c.Change.(*node.AddMember); ok {
		if err := d.member.Config.CheckAddress(add.Address); err != nil {
			return reject.Invalid("adding member %d: its address: %v", add.ID, err)
		}
	}
	if c.MinIndex > minIndexLeadMax &&
		c.MinIndex-minIndexLeadMax > d.member.Node.Status().LastIndex {
		return reject.New(raftpb.Code_FAILED_PRECONDITION, raftpb.Outcome_NOT_APPLIED,
			"min_index %d is too far above index %d, the last that this member knows: is it an "+
				"index of this group?", c.MinIndex, d.member.Node.Status().LastIndex)
	}
	if c.Kind != request.Propose {
		return nil
	}
	if !c.HasVersion {
		c.Version, c.HasVersion = d.member.Config.Version, true
	}
	if len(c.Payload) <= d.member.Config.CommandBytesMax {
		return nil
	}
	command, _ := session.Decode(c.Payload)
	if bytes := len(command.Data); bytes > d.member.Config.CommandBytesMax {
		return reject.New(raftpb.Code_TOO_LARGE, raftpb.Outcome_NOT_APPLIED,
			"command of %d bytes exceeds the limit of %d", bytes, d.member.Config.CommandBytesMax)
	}
	return nil
}

// checkCommand calls the state machine's CheckCommand once per command, as soon as the state
// machine exists. It returns the rejection of an invalid command, or nil.
func (d *Dispatcher) checkCommand(c *request.Request) (rejected *raftpb.Rejected) {
	if c.Kind != request.Propose || c.IsChecked || !d.mayCheck(c.Version) {
		return nil
	}
	c.IsChecked = true
	c.Version, rejected = d.check(c.Payload, c.Version)
	return rejected
}

// mayCheck reports whether the state machine checks commands, and knows the sender's version. If
// the sender is newer, dispatch later checks only the version.
func (d *Dispatcher) mayCheck(sender uint32) bool {
	return d.member.Machine != nil && d.member.Machine.Checker != nil &&
		sender <= d.member.Config.Version
}

// check returns the version that an encoded command needs, or its rejection.
func (d *Dispatcher) check(encoded []byte, sender uint32) (version uint32, _ *raftpb.Rejected) {
	command, _ := session.Decode(encoded)
	if err := apply.CallMachine("CheckCommand", func() (err error) {
		version, err = d.member.Machine.Checker.CheckCommand(command.Data, sender)
		return err
	}); err != nil {
		return 0, reject.Invalid("proposing: %v", err)
	}
	return version, nil
}
