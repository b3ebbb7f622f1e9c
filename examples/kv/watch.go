package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// An eventStream is a response of server-sent events.
type eventStream struct {
	http.ResponseWriter
	controller *http.ResponseController
	// last is the ID of the last event that the client has.
	last string
}

// watch sends the keys with a prefix as server-sent events. The event "state" has all of them, and
// "change" has one. A deleted key has revision 0. The ID is the revision of the store.
//
// No change is lost: a client that was too slow, or was away, gets the state again.
func (a *api) watch(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	defer context.AfterFunc(a.stopping, cancel)()
	stream := &eventStream{w, http.NewResponseController(w), r.Header.Get("Last-Event-ID")}
	_ = stream.controller.SetReadDeadline(time.Time{}) // the server's would end the request
	w.Header().Set("Content-Type", "text/event-stream")
	changes, release := a.changes.acquire()
	defer release()
	select {
	case <-changes.started:
	case <-ctx.Done():
	}
	// An error has no status: a browser reconnects after the end, but not after an error status.
	for a.follow(ctx, changes, stream, r.PathValue("prefix")) == nil {
	}
}

// follow sends the state and its changes, until one is missed.
func (a *api) follow(ctx context.Context, f *feed, stream *eventStream, prefix string) error {
	watcher, stop := f.watch(prefix) // first, so that it has all changes after the state
	defer stop()
	revision, err := a.sendState(ctx, stream, prefix)
	for err == nil {
		select {
		case <-ctx.Done():
			err = ctx.Err()
		case c, ok := <-watcher:
			if !ok {
				return nil
			}
			if c.revision > revision {
				err = stream.send("change", c.revision, c.listed)
			}
		}
	}
	return err
}

func (a *api) sendState(
	ctx context.Context, stream *eventStream, prefix string,
) (revision uint64, err error) {
	var entries []listed
	err = a.kv.Read(ctx, func(s *store) {
		revision = s.Revision
		for key, e := range s.Entries.From(prefix) {
			if !strings.HasPrefix(key, prefix) {
				break
			}
			entries = append(entries, listed{key, e})
		}
	})
	if err != nil {
		return 0, err
	}
	return revision, stream.send("state", revision, entries...)
}

// send sends an event, unless the client has it. It encodes one entry at a time.
func (s *eventStream) send(event string, revision uint64, entries ...listed) error {
	_ = s.controller.SetWriteDeadline(time.Now().Add(ioTimeout))
	if id := strconv.FormatUint(revision, 10); id != s.last {
		s.last = id
		fmt.Fprintf(s, "id: %s\nevent: %s\ndata: {", id, event)
		separator := ""
		for _, e := range entries {
			key, _ := json.Marshal(e.Key) // these types have no errors
			data, _ := json.Marshal(e.entry)
			if _, err := fmt.Fprintf(s, "%s%s:%s", separator, key, data); err != nil {
				return err
			}
			separator = ","
		}
		fmt.Fprint(s, "}\n\n")
	}
	return s.controller.Flush()
}
