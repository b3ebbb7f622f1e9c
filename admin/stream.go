package admin

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"example.com/raftactor/internal/platform/printable"
)

// A stream is a response with server-sent events.
type stream struct {
	w       http.ResponseWriter
	control *http.ResponseController
	// tables is the data of the last event "tables", or nil before the first.
	tables []byte
}

// stream calls update each second, until that returns false, the client leaves, or the server shuts
// down.
func (h *handler) stream(w http.ResponseWriter, r *http.Request, update func(*stream) bool) {
	if server, ok := r.Context().Value(http.ServerContextKey).(*http.Server); ok {
		if _, isKnown := h.servers.LoadOrStore(server, true); !isKnown {
			server.RegisterOnShutdown(h.stop)
		}
	}
	s := &stream{w: w, control: http.NewResponseController(w)}
	_ = s.control.SetReadDeadline(time.Time{}) // the server's deadline would end the request
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("X-Accel-Buffering", "no") // nginx would hold the events back
	ticker := time.NewTicker(updateInterval)
	defer ticker.Stop()
	for update(s) && s.control.Flush() == nil {
		select {
		case <-ticker.C:
		case <-r.Context().Done():
			return
		case <-h.stopping.Done():
			return
		}
	}
}

func (s *stream) send(event string, data []byte) {
	_ = s.control.SetWriteDeadline(time.Now().Add(writeTimeout))
	fmt.Fprintf(s.w, "event: %s\ndata: %s\n\n", event, data)
}

// sendTables sends the tables at first, and then if they have changed.
func (s *stream) sendTables(tables []Table) {
	if data := marshal(tables); !bytes.Equal(data, s.tables) {
		s.tables = data
		s.send("tables", data)
	}
}

// marshal returns JSON for the page, with invisible characters replaced by visible escapes.
func marshal[T any](value T) []byte {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err) // our own types always marshal
	}
	return printable.JSON(text)
}
