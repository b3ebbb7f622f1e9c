// Package page writes the results of the benchmarks into a page such as RESULTS.md.
package page

import (
	"fmt"
	"os"
	"strings"
)

// Replace replaces the text between the marks of a section in a file. If the file does not exist,
// or has no marks at all, Replace does nothing and returns false.
func Replace(file, section, results string) (isPage bool, err error) {
	if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() {
		return false, nil
	}
	text, err := os.ReadFile(file)
	if err != nil || !strings.Contains(string(text), "<!-- begin ") {
		return false, err
	}
	begin, end := "<!-- begin "+section+" -->\n", "<!-- end "+section+" -->\n"
	before, rest, hasBegin := strings.Cut(string(text), begin)
	if !hasBegin {
		return true, fmt.Errorf("%s has no section %s: add %q", file, section, begin+end)
	}
	_, after, hasEnd := strings.Cut(rest, end)
	if !hasEnd {
		return true, fmt.Errorf("the results in %s have no end: add %q", file, end)
	}
	return true, os.WriteFile(file, []byte(before+begin+"\n"+results+"\n"+end+after), 0o644)
}

// columns is the width of the documents.
const columns = 110

// Wrap breaks a paragraph between its words.
func Wrap(paragraph string) string {
	var lines []string
	for word := range strings.FieldsSeq(paragraph) {
		if last := len(lines) - 1; last >= 0 && len(lines[last])+len(word) < columns {
			lines[last] += " " + word
		} else {
			lines = append(lines, word)
		}
	}
	return strings.Join(lines, "\n")
}
