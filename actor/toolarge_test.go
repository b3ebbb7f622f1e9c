package raft

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"example.com/raftactor/actor/internal/request"
	"example.com/raftactor/actor/internal/session"
	"example.com/raftactor/node"
)

// carriesUpTo has the network carry commands of so many bytes at most, whether they are forwarded
// or replicated.
func (w *network) carriesUpTo(bytes int) {
	w.fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
		e.Forwards = slices.DeleteFunc(e.Forwards, func(f node.ForwardedRequest) bool {
			isTooLarge := f.Bytes() > bytes+request.BytesMin+session.OverheadMax
			if isTooLarge {
				f.TooLarge()
			}
			return isTooLarge
		})
		e.Messages = slices.DeleteFunc(e.Messages, func(m node.Message) bool {
			entries, ok := m.(*node.AppendEntries)
			isTooLarge := ok && slices.ContainsFunc(entries.Entries, func(e node.Entry) bool {
				return len(e.Data) > bytes+session.OverheadMax
			})
			if isTooLarge {
				w.links[memberKey{e.Group, e.From}].inbox.TooLarge(m)
			}
			return isTooLarge
		})
		return []*node.PeerEnvelope{e}
	}
}

// Another member, or a later attempt, would have the same answer.
func TestAFollowerRejectsACommandThatItCannotForward(t *testing.T) {
	f, leader := newGroup(t)
	f.network.carriesUpTo(1000)
	in := f.ask(f.others(leader)[0], &Propose{Command: make([]byte, 1100)})
	f.settle()
	f.rejected(in, Code_TOO_LARGE, Outcome_NOT_APPLIED)
	f.ask(f.others(leader)[0], &Propose{Command: make([]byte, 1000)})
	f.settle()
	if got := len(f.machines[leader].all()); got != 1 {
		t.Errorf("%d commands were applied, want 1", got)
	}
}

func TestTheStatusNamesAnEntryThatCannotBeSent(t *testing.T) {
	f, leader := newGroup(t)
	f.network.carriesUpTo(1000)
	f.ask(leader, &Propose{Command: make([]byte, 1100)})
	f.ask(leader, &Propose{Command: []byte("behind it")})
	f.pass(3)
	entry := fmt.Sprintf("entry %d", f.status(leader).LastIndex-1)
	found := func(id ID) (members []uint64) {
		for _, p := range f.status(id).Problems {
			if p.Kind == Problem_ENTRY_TOO_LARGE {
				members = append(members, p.Member)
				if !strings.Contains(p.Detail, entry) {
					t.Errorf("got %q, want %q in it", p.Detail, entry)
				}
			}
		}
		return members
	}
	others := f.others(leader)
	want := []uint64{uint64(others[0]), uint64(others[1])}
	if got := found(leader); !slices.Equal(got, want) {
		t.Errorf("the leader names members %v, want %v", got, want)
	}
	if got := found(others[0]); len(got) > 0 {
		t.Errorf("a follower names members %v", got)
	}
	f.network.fault = nil // the limit was raised
	f.until("all have applied both", func() bool {
		return len(f.commandsOf(others[0])) == 2 && len(f.commandsOf(others[1])) == 2
	})
	f.pass(1)
	if got := found(leader); len(got) > 0 {
		t.Errorf("the leader still names members %v", got)
	}
}
