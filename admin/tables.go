package admin

import (
	"context"
	"net/http"
	"time"
)

// tablesTimeout limits the time of [Options.Tables].
const tablesTimeout = 2 * time.Second

// A Table is a table that a program adds to the page. All its strings are shown as text.
type Table struct {
	Title   string   `json:"title"`
	Columns []string `json:"columns"`
	Rows    []Row    `json:"rows"`
	// IsPrivate shows the rows only to requests that may [ReadDetails], and their number to others.
	// Set it if a cell can contain the program's data, or the text of an error.
	IsPrivate bool `json:"-"`
}

// A Row is a row of a [Table].
type Row struct {
	// Cells contains a text for each column.
	Cells []string `json:"cells"`
	// IsProblem marks the row, and moves it before the others on the page.
	IsProblem bool `json:"is_problem"`
}

// currentTables returns a copy of the program's tables, as a request may read them. Its lists are
// empty in JSON, not null.
func (h *handler) currentTables(r *http.Request) []Table {
	tables := []Table{}
	if h.Tables == nil {
		return tables
	}
	ctx, cancel := context.WithTimeout(r.Context(), tablesTimeout)
	defer cancel()
	for _, t := range h.Tables(ctx) {
		if t.IsPrivate && !h.showsAllDetails(r) {
			t = t.redacted()
		}
		rows := make([]Row, len(t.Rows))
		for i, row := range t.Rows {
			rows[i] = Row{append([]string{}, row.Cells...), row.IsProblem}
		}
		tables = append(tables, Table{
			Title: t.Title, Columns: append([]string{}, t.Columns...), Rows: rows,
		})
	}
	return tables
}

func (h *handler) tables(w http.ResponseWriter, r *http.Request) {
	replyJSON(w, h.currentTables(r))
}
