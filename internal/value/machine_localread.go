package value

import (
	"context"
	"errors"

	raft "example.com/raftactor/actor"
)

// IsLocalRead implements [hooks.LocalReader].
func (*Machine) IsLocalRead(payload []byte) bool { return hasPrefix(payload, requestLocal) }

// IsEmpty implements [hooks.LocalReader].
func (m *Machine) IsEmpty() bool { return !m.isFilled.Load() }

// isLocalAnswer reports whether a request is a requestAnswer within a requestLocal.
func isLocalAnswer(payload []byte) bool { return hasPrefix(payload, requestLocalAnswer) }

// answerLocally answers a requestAnswer within a requestLocal. An empty answer makes the client
// fetch the state, and run the query itself.
func (m *Machine) answerLocally(payload []byte) ([]byte, error) {
	query := callIn(payload[len(requestLocal):])
	c, err := m.findCall(query)
	if errors.Is(err, errAmbiguous) {
		m.warnAmbiguous(query)
		return m.pages.Send(nil)
	} else if err != nil {
		return nil, err
	}
	answer, err := c.answer(m.state.Read)
	if err != nil {
		return nil, err
	}
	return m.pages.Send(answer)
}

// startLocalRead is StartQuery for a local read other than a named query. The member accepts a
// local read only when it has replayed its log, so startLocalRead also sets localIndex, which lets
// later local reads in this process use the state directly.
func (m *Machine) startLocalRead(
	payload []byte, applied raft.Index,
) func(context.Context) ([]byte, error) {
	m.localIndex.Store(uint64(applied))
	switch string(payload[len(requestLocal):]) {
	case "":
		return func(context.Context) ([]byte, error) { return nil, nil }
	case requestState:
		return m.startState(m.lastCommand, applied)
	default:
		return func(context.Context) ([]byte, error) { return nil, errUnknownRequest }
	}
}
