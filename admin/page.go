package admin

import (
	"embed"
	"net/http"
)

//go:embed page
var files embed.FS

// page returns a handler for the page's files. For the path "/", it serves the overview, unless the
// request names a group or there is exactly one group.
func (h *handler) page(others http.Handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/" && r.FormValue("group") == "" && h.groups.count() != 1 {
			http.ServeFileFS(w, r, files, "page/overview.html")
			return
		}
		others.ServeHTTP(w, r)
	}
}
