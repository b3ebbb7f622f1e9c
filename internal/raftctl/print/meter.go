package print

import (
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/mattn/go-isatty"
)

// A Meter shows the progress of a long step in one line of a terminal, and erases it afterwards.
type Meter struct {
	// done and total count bytes. total is zero if it is unknown.
	done, total atomic.Int64
	// Stop erases the line. It may be called again.
	Stop func()
}

const meterPause = 250 * time.Millisecond

// IsTerminal reports whether w is a terminal.
func IsTerminal(w io.Writer) bool {
	file, ok := w.(*os.File)
	return ok && isatty.IsTerminal(file.Fd())
}

// StartMeter returns a meter that is silent unless only the notes go to a terminal. Print no note
// until it has stopped.
func (p *Printer) StartMeter(activity string) *Meter {
	if !IsTerminal(p.Notes) || IsTerminal(p.Out) {
		return &Meter{Stop: func() {}}
	}
	return newMeter(p.Notes, activity)
}

func newMeter(terminal io.Writer, activity string) *Meter {
	m, stopped := &Meter{}, make(chan struct{})
	var running sync.WaitGroup
	running.Go(func() {
		ticker := time.NewTicker(meterPause)
		defer ticker.Stop()
		for width := 0; ; {
			select {
			case <-ticker.C:
				line := "raftctl: " + activity + m.amount()
				fmt.Fprintf(terminal, "\r%-*s", width, line)
				width = max(width, len(line))
			case <-stopped:
				if width > 0 {
					fmt.Fprintf(terminal, "\r%*s\r", width, "")
				}
				return
			}
		}
	})
	m.Stop = sync.OnceFunc(func() {
		close(stopped)
		running.Wait()
	})
	return m
}

func (m *Meter) amount() string {
	const megabyte = 1_000_000
	switch done, total := m.done.Load(), m.total.Load(); {
	case total > 0:
		return fmt.Sprintf(": %d of %d MB", done/megabyte, total/megabyte)
	case done > 0:
		return fmt.Sprintf(": %d MB", done/megabyte)
	}
	return ""
}

// Count returns a reader that advances the meter. It stops the meter at the end of the input, where
// the next program of a pipe begins to print.
func (m *Meter) Count(from io.Reader, total int64) io.Reader {
	m.total.Store(total)
	return meteredReader{from, m}
}

type meteredReader struct {
	from  io.Reader
	meter *Meter
}

func (r meteredReader) Read(b []byte) (int, error) {
	n, err := r.from.Read(b)
	if r.meter.done.Add(int64(n)); err != nil {
		r.meter.Stop()
	}
	return n, err
}
