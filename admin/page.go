package admin

import (
	"embed"
	"net/http"
	"net/url"
)

//go:embed page
var files embed.FS

// page returns a handler for the files of the page. With several groups, it redirects to the first
// one: the page's requests repeat its parameters.
func (h *handler) page(files http.Handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/" || len(h.groups) == 1 || r.FormValue("group") != "" {
			files.ServeHTTP(w, r)
			return
		}
		// http.Redirect would drop the prefix of the path.
		w.Header().Set("Location", "?group="+url.QueryEscape(h.groups[0].group.Name()))
		w.WriteHeader(http.StatusFound)
	}
}
