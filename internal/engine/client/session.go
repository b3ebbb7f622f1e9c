package client

import (
	"context"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/engine/request"
)

func (w *clientWorker) openSession() {
	if w.sessionRequest != nil {
		return
	}
	w.sessionRequest = &clientRequest{
		first: request.Request{Kind: request.OpenSession}, inflight: &w.client.openings,
		ctx: context.Background(), callback: w.onSessionOpened,
	}
	_ = w.client.start(w.sessionRequest, nil, false) // an error means that the client is closed
}

func (w *clientWorker) onSessionOpened(r machine.Result, err error) {
	opening := w.sessionRequest
	w.sessionRequest = nil
	f := &w.client.proposals
	if err == nil {
		f.setSession(uint64(r.Index))
		return
	}
	for _, o := range f.matching(func(o *clientRequest) bool {
		return o.isQueued && f.lacksSession(o)
	}) {
		o.lastRejection.Store(opening.lastRejection.Load())
		w.end(o, nil)
	}
}
