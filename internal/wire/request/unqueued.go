package request

import (
	"example.com/raftactor/internal/observe/stats"
	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/raftpb"
)

// RejectUnqueued rejects a request that does not fit in the mailbox, and returns the reply for its
// sender. It runs on the sender's goroutine.
func RejectUnqueued(member *stats.Member, message any) (reply any) {
	switch m := message.(type) {
	case *raftpb.GrantCredit:
		return nil // has no reply
	case *Request:
		m.member = member
		m.Reject(nil, reject.MailboxFull)
		return nil
	case *Forward:
		if m.burst != nil {
			m.burst.request.member = member // which then counts each command
		}
		if m.reject(reject.MailboxFull) && m.burst == nil {
			member.RecordRejected(raftpb.Code_OVERLOADED)
		}
		return nil
	}
	member.RecordRejected(raftpb.Code_OVERLOADED)
	if m, ok := message.(interface{ GetTag() uint64 }); ok {
		return reject.WithTag(reject.MailboxFull, m.GetTag())
	}
	return reject.MailboxFull
}
