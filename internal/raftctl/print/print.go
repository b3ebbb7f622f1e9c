package print

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"example.com/raftactor/internal/platform/printable"
)

// A Printer buffers the output. After a failed write it does nothing. It shows invisible
// characters as escapes.
type Printer struct {
	// Out receives the result of the command. Call Flush before writing to it directly.
	Out io.Writer
	// Notes receives progress reports and warnings, without buffering.
	Notes io.Writer
	buf   bytes.Buffer
	err   error
}

const bufferBytes = 64 << 10

// Line prints a line of the result.
func (p *Printer) Line(format string, args ...any) {
	p.EscapedLine([]byte(printable.Text(fmt.Sprintf(format, args...))))
}

// EscapedLine prints a line that contains no invisible character.
func (p *Printer) EscapedLine(line []byte) {
	p.buf.Write(line)
	p.buf.WriteByte('\n')
	if p.buf.Len() > bufferBytes {
		_ = p.Flush()
	}
}

// Note prints a warning or a progress report at once.
func (p *Printer) Note(format string, args ...any) {
	fmt.Fprintln(p.Notes, "raftctl:", printable.Text(fmt.Sprintf(format, args...)))
}

// Flush writes the buffered output, and returns the error of the first failed write.
func (p *Printer) Flush() error {
	if p.err == nil {
		_, p.err = p.buf.WriteTo(p.Out)
	}
	p.buf.Reset()
	return p.err
}

// Err returns the error of the first failed write, or nil.
func (p *Printer) Err() error { return p.err }

// Table prints lines with aligned cells.
func (p *Printer) Table(lines [][]string) {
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

// ErrReported ends a command whose output already has the reason.
var ErrReported = errors.New("reported")
