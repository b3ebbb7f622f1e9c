package client

import (
	"context"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/wire/request"
)

// sessionOf returns the session for the next attempt of a command, or zero. A command that may have
// had an effect stays in its session.
func (l *requestList) sessionOf(o *clientRequest) uint64 {
	if o.attemptsInDoubt > 0 {
		return o.id.Session
	}
	return l.session
}

func (l *requestList) lacksSession(o *clientRequest) bool {
	return l.hasSessions && o.state == queued && l.sessionOf(o) == 0
}

// awaitsSession reports whether a session has to be opened.
func (l *requestList) awaitsSession() bool {
	return l.session == 0 && l.hasSessions && len(l.matching(l.lacksSession)) > 0
}

func (w *clientWorker) openSession() {
	c := w.client
	w.sessionRequest = newRequest(&c.openings, request.OpenSession,
		Call{Context: context.Background(), Done: w.onSessionOpened})
	_ = c.start(w.sessionRequest) // an error means that the client is closed
}

func (w *clientWorker) onSessionOpened(r machine.Result, err error) {
	opening, l := w.sessionRequest, &w.client.commands
	w.sessionRequest = nil
	w.client.mu.Lock()
	defer w.client.mu.Unlock()
	if err == nil {
		l.session, l.obstacle = uint64(r.Index), nil
		return
	}
	if opening.isRetryable(opening.lastRejection.GetCode()) {
		return // it was dropped as unneeded; a newer command opens a session again
	}
	for _, o := range l.matching(l.lacksSession) {
		o.lastRejection = opening.lastRejection
		o.fail(nil)
	}
}
