package admin

import (
	"context"
	"net/http"

	"example.com/raftactor/internal/group/verdict"
)

// A statusEvent is the data of a server-sent event "status".
type statusEvent struct {
	*view
	// Samples contains the samples since the last event.
	Samples []sample `json:"samples"`
	Allowed []Action `json:"allowed"`
	// Groups lists the groups in this process. With the parameter groups=false, no other group is
	// queried, and the list contains only this group.
	Groups     []groupLink `json:"groups"`
	GroupCount int         `json:"group_count"`
}

type groupLink struct {
	Name  string        `json:"name"`
	Level verdict.Level `json:"level"`
}

// events sends the status of a group each second, and new log records. If the process has only one
// group, it also sends the program's tables.
func (h *handler) events(w http.ResponseWriter, r *http.Request) {
	g := h.find(w, r)
	if g == nil {
		return
	}
	name, seen := g.group.Name(), cursor{}
	allowed, withDetails := h.allowed(r, name), h.showsDetails(r, name)
	h.stream(w, r, func(s *stream) bool {
		if h.groups.find(name) != g { // it was closed, or opened again
			return false
		}
		status := statusEvent{
			view: g.currentView().get(withDetails), Allowed: allowed, GroupCount: h.groups.count(),
		}
		status.Groups = []groupLink{{name, status.Verdict.Level}}
		if status.GroupCount > 1 && r.FormValue("groups") != "false" {
			status.Groups = h.groupLinks(r.Context())
		}
		var records []record
		status.Samples, records = g.since(&seen)
		for i := 0; i < len(records) && !withDetails; i++ {
			records[i] = records[i].redacted()
		}
		s.send("status", marshal(status))
		if len(records) > 0 {
			s.send("log", marshal(records))
		}
		tables := []Table{}
		if status.GroupCount == 1 {
			tables = h.currentTables(r)
		}
		s.sendTables(tables)
		return true
	})
}

func (h *handler) groupLinks(ctx context.Context) []groupLink {
	links := []groupLink{}
	if o := h.overviews.current(ctx).redacted; o != nil {
		for _, g := range o.Groups {
			links = append(links, groupLink{g.Name, g.Verdict.Level})
		}
	}
	return links
}

// overviewEvents sends each new overview, and the program's tables. In a second without a new
// overview, it sends a keepalive.
func (h *handler) overviewEvents(w http.ResponseWriter, r *http.Request) {
	var sent *overview
	h.stream(w, r, func(s *stream) bool {
		ctx, cancel := context.WithTimeout(r.Context(), updateInterval)
		defer cancel()
		if o := h.currentOverview(ctx, r); o != nil && o != sent {
			sent = o
			s.send("groups", marshal(o))
		} else {
			s.send("alive", []byte("{}"))
		}
		s.sendTables(h.currentTables(r))
		return true
	})
}
