package main

import (
	"fmt"
	"io"
	"os"
	"strings"
)

// marks returns the lines of a page between which the results of a section stand.
func marks(section string) (begin, end string) {
	return "<!-- begin " + section + " -->\n", "<!-- end " + section + " -->\n"
}

// writeMarkdown writes the tables to a file, or to standard output if that is "-". In a page that
// marks its results, it replaces only these. Such a page states the assumptions of the model once,
// in its own text.
func writeMarkdown(name, section string, r report, stdout io.Writer) error {
	resultsBegin, resultsEnd := marks(section)
	var text strings.Builder
	renderMarkdown(&text, r)
	if name == "-" {
		_, err := io.WriteString(stdout, text.String())
		return err
	}
	var page []byte
	if info, err := os.Stat(name); err == nil && info.Mode().IsRegular() {
		if page, err = os.ReadFile(name); err != nil {
			return err
		}
	}
	before, rest, isPage := strings.Cut(string(page), resultsBegin)
	if !isPage && strings.Contains(string(page), "<!-- begin ") {
		return fmt.Errorf("-markdown: %s has no section %s: add %q", name, section, resultsBegin+resultsEnd)
	}
	if !isPage {
		return os.WriteFile(name, []byte(text.String()), 0o644)
	}
	_, after, hasEnd := strings.Cut(rest, resultsEnd)
	if !hasEnd {
		return fmt.Errorf("-markdown: the results in %s have no end: add %q", name, resultsEnd)
	}
	if r.Model != nil {
		r.Model = &modelInfo{Model: r.Model.Model, Calibration: r.Model.Calibration}
		text.Reset()
		renderMarkdown(&text, r)
	}
	results := resultsBegin + "\n" + text.String() + "\n" + resultsEnd
	return os.WriteFile(name, []byte(before+results+after), 0o644)
}
