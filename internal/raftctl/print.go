package raftctl

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"example.com/raftactor/internal/platform/printable"
)

// A printer buffers the output. After a failed write it does nothing. It shows invisible
// characters as escapes.
type printer struct {
	w io.Writer
	// notes receives progress reports and warnings, without buffering.
	notes io.Writer
	buf   bytes.Buffer
	err   error
}

const bufferBytes = 64 << 10

func (p *printer) line(format string, args ...any) {
	p.escapedLine([]byte(printable.Text(fmt.Sprintf(format, args...))))
}

// escapedLine prints a line that contains no invisible character.
func (p *printer) escapedLine(line []byte) {
	p.buf.Write(line)
	p.buf.WriteByte('\n')
	if p.buf.Len() > bufferBytes {
		_ = p.flush()
	}
}

func (p *printer) note(format string, args ...any) {
	fmt.Fprintln(p.notes, "raftctl:", printable.Text(fmt.Sprintf(format, args...)))
}

func (p *printer) flush() error {
	if p.err == nil {
		_, p.err = p.buf.WriteTo(p.w)
	}
	p.buf.Reset()
	return p.err
}

// table prints lines with aligned cells.
func (p *printer) table(lines [][]string) {
	t := tabwriter.NewWriter(&p.buf, 0, 0, 1, ' ', 0)
	for _, cells := range lines {
		shown := make([]string, len(cells))
		for k, cell := range cells {
			shown[k] = printable.Line(cell)
		}
		fmt.Fprintln(t, strings.Join(shown, "\t"))
	}
	_ = t.Flush() // writing to a buffer cannot fail
}

func count[N int | int64](n N, noun string) string {
	switch {
	case n == 1:
		return "1 " + noun
	case strings.HasSuffix(noun, "ch"):
		return fmt.Sprintf("%d %ses", n, noun)
	default:
		return fmt.Sprintf("%d %ss", n, noun)
	}
}
