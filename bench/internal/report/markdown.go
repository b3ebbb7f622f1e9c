package report

import (
	"fmt"
	"io"
	"os"
	"strings"

	"example.com/raftactor/bench/internal/page"
)

// WriteMarkdown writes the tables to a file, or to standard output if that is "-". In a page that
// marks its results, it replaces only these. Such a page states the assumptions of the model once,
// in its own text.
func WriteMarkdown(name, section string, r Report, stdout io.Writer) error {
	var text strings.Builder
	renderMarkdown(&text, r)
	if name == "-" {
		_, err := io.WriteString(stdout, text.String())
		return err
	}
	if r.Model != nil {
		r.Model = &ModelInfo{Model: r.Model.Model, Calibration: r.Model.Calibration}
	}
	var results strings.Builder
	renderMarkdown(&results, r)
	isPage, err := page.Replace(name, section, results.String())
	if err != nil {
		return fmt.Errorf("-markdown: %w", err)
	}
	if isPage {
		return nil
	}
	return os.WriteFile(name, []byte(text.String()), 0o644)
}
