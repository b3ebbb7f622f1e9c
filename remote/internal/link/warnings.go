package link

import (
	"errors"
	"io"
	"net"
	"strings"
	"syscall"
	"time"
	"unicode"

	"example.com/raftactor/internal/platform/oserror"
	"example.com/raftactor/internal/platform/printable"
)

// In each warningInterval, a message is logged at most warningsMax times in total, at most
// sourceWarningsMax times per source, and once per source and reason.
const (
	warningInterval   = 10 * time.Second
	warningsMax       = 64
	sourceWarningsMax = 8
)

// A warning is the key under which mayWarn counts log records. An empty field matches all values.
type warning struct{ message, source, reason string }

// WarnRejected logs that a connection was rejected. Systems try again and again, so the records are
// rate-limited per host and reason. It reports whether it has logged this rejection.
func (t *Transport) WarnRejected(from net.Addr, err error) (isNew bool) {
	if errors.Is(err, io.EOF) || errors.Is(err, net.ErrClosed) ||
		oserror.Is(err, syscall.ECONNRESET, syscall.EPIPE) {
		t.cfg.Logger.Debug("connection closed during the handshake", "from", from.String(), "error",
			err)
		return false // normal for a load balancer's health check, or a process that stops
	}
	t.metrics.refused.Add(1)
	return t.Warn("connection rejected", from.String(), err)
}

// Warn logs an error that the system at an address has caused, and reports whether it has done so.
// That system may choose the text, so the number and the size of the records are limited.
func (t *Transport) Warn(message, from string, err error) bool {
	host, _, _ := net.SplitHostPort(from)
	reason := shorten(err.Error())
	if !t.mayWarn(message, host, reason) {
		return false
	}
	t.cfg.Logger.Warn(message, "from", from, "error", reason)
	return true
}

// WarnRarely logs an error of this system that may recur many times a second.
func (t *Transport) WarnRarely(message string, err error) {
	if t.mayWarn(message, t.cfg.Address, err.Error()) {
		t.cfg.Logger.Warn(message, "error", err)
	}
}

// mayWarn reports whether a warning is within the rate limits, and counts it if so.
func (t *Transport) mayWarn(message, source, reason string) bool {
	withoutNumbers := strings.Join(strings.FieldsFunc(reason, unicode.IsDigit), "") // ports, times
	all, ofSource := warning{message, "", ""}, warning{message, source, ""}
	same := warning{message, source, withoutNumbers}
	t.warningsMu.Lock()
	defer t.warningsMu.Unlock()
	if time.Since(t.warningsStart) >= warningInterval {
		t.warnings, t.warningsStart = map[warning]int{}, time.Now()
	}
	counts := t.warnings
	if counts[all] >= warningsMax || counts[ofSource] >= sourceWarningsMax || counts[same] > 0 {
		return false
	}
	counts[all]++
	counts[ofSource]++
	counts[same]++
	return true
}

// shorten truncates and sanitizes text from another system for use in a log record or a status.
func shorten(text string) string {
	const bytesMax = 512
	text = printable.Shorten(text, bytesMax)
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, text)
}
