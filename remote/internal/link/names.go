package link

import (
	"crypto/sha256"
	"crypto/subtle"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/node"
)

// callerPrefix is the start of a caller's address.
const callerPrefix = "raft-caller/"

// raftPrefix is the start of the name of a raft actor: raft/GROUP/ID.
const raftPrefix = "raft/"

// memberNamed returns the member with the name of a raft actor, or nil. Id 0 is any member of the
// group.
func (t *Transport) memberNamed(name string) *member {
	path := strings.Split(name, "/")
	if len(path) != 3 || path[0]+"/" != raftPrefix {
		return nil
	}
	id, err := strconv.ParseUint(path[2], 10, 64)
	if err != nil {
		return nil
	}
	if id != 0 {
		return t.member(path[1], node.ID(id))
	}
	members := t.allMembers()
	k := slices.IndexFunc(members, func(m *member) bool { return m.group == path[1] })
	if k < 0 {
		return nil
	}
	return members[k]
}

// senderName returns the name by which the other system knows a sender. It contains the address if
// an actor here forwards a message of another system.
func (t *Transport) senderName(sender *actor.PID) string {
	if address := sender.GetAddress(); address != "" && address != t.cfg.Actors.Address() {
		return sender.Id + addressSeparator + address
	}
	return sender.GetId()
}

const addressSeparator = "\x00"

// localPID returns the PID of an actor here, or of a sender whose message was forwarded.
func (t *Transport) localPID(name string, requestID uint32) *actor.PID {
	id, address, isForwarded := strings.Cut(name, addressSeparator)
	if !isForwarded {
		address = t.cfg.Actors.Address()
	}
	return &actor.PID{Address: address, Id: id, RequestId: requestID}
}

// tag appends a code to the name of an actor here that sends to a peer. The peer sends it back with
// its replies. So a peer cannot send to other actors here.
func (p *peer) tag(name string) string {
	if name == "" {
		return ""
	}
	code := sha256.Sum256(fmt.Appendf(nil, "%s %s %s", p.t.secret, p.address, name))
	return fmt.Sprintf("%s~%x", name, code[:(tagBytes-1)/2])
}

// tagBytes is the size of a tag.
const tagBytes = 17

// untag returns the name without the tag, or "" if the tag is not valid.
func (p *peer) untag(tagged string) string {
	name := tagged[:max(0, len(tagged)-tagBytes)]
	if subtle.ConstantTimeCompare([]byte(p.tag(name)), []byte(tagged)) == 0 {
		return ""
	}
	return name
}
