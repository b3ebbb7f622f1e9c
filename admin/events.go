package admin

import (
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"example.com/raftactor/internal/verdict"
)

// A statusEvent is the data of a server-sent event "status".
type statusEvent struct {
	*view
	// Samples are those since the last event.
	Samples []sample `json:"samples"`
	Allowed []Action `json:"allowed"`
	// Groups are the groups in this process.
	Groups []groupLink `json:"groups"`
}

type groupLink struct {
	Name  string        `json:"name"`
	Level verdict.Level `json:"level"`
}

// events sends the status each second, and new log records.
func (h *handler) events(w http.ResponseWriter, r *http.Request) {
	g := h.find(w, r)
	if g == nil {
		return
	}
	if server, ok := r.Context().Value(http.ServerContextKey).(*http.Server); ok {
		if _, isKnown := h.servers.LoadOrStore(server, true); !isKnown {
			server.RegisterOnShutdown(h.stop)
		}
	}
	stream := http.NewResponseController(w)
	_ = stream.SetReadDeadline(time.Time{}) // the server's deadline would end the request
	w.Header().Set("Content-Type", "text/event-stream")
	send := func(event string, data any) {
		text, err := json.Marshal(data)
		if err != nil {
			panic(err) // all types are ours
		}
		_ = stream.SetWriteDeadline(time.Now().Add(writeTimeout))
		fmt.Fprintf(w, "event: %s\ndata: %s\n\n", event, text)
	}
	ticker := time.NewTicker(updateInterval)
	defer ticker.Stop()
	allowed := h.allowed(r, g.group.Name())
	for seen := (cursor{}); ; {
		status := statusEvent{view: g.currentView(), Allowed: allowed}
		for _, other := range h.groups {
			status.Groups = append(status.Groups,
				groupLink{other.group.Name(), other.lastLevel()})
		}
		var records []record
		status.Samples, records = g.since(&seen)
		send("status", status)
		if len(records) > 0 {
			send("log", records)
		}
		if stream.Flush() != nil {
			return
		}
		select {
		case <-ticker.C:
		case <-r.Context().Done():
			return
		case <-h.stopping.Done():
			return
		}
	}
}
