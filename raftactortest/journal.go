package raftactortest

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

const (
	// warningsMax limits the log records that a failure shows without -v.
	warningsMax = 20
	// requestsMax limits the failed requests that a failure shows without -v.
	requestsMax = 10
)

// A journal records what a test does to its processes, and which of their requests fail, for the
// report of a failure. It is safe for concurrent use.
type journal struct {
	advice string

	mu sync.Mutex
	// Guarded by mu.

	t     testing.TB
	start time.Time
	// lines is the schedule, and requests lists the requests and turns that have failed.
	lines, requests []string
	// fault is the last fault before the test failed. repetition is the first request that has run
	// twice.
	fault, repetition string
	// failure names the time and the place at which the test was first seen to have failed.
	failure string
	// activeUntil is the time of the last journal line or applied command, or the end of an
	// Advance.
	activeUntil time.Time
}

func (j *journal) begin(t testing.TB) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.t, j.start = t, time.Now()
}

// add adds a line to the schedule.
func (j *journal) add(format string, args ...any) {
	j.noteActivity(0)
	j.mu.Lock()
	defer j.mu.Unlock()
	j.lines = append(j.lines, j.line(format, args...))
}

// addFault is add for the beginning of a fault.
func (j *journal) addFault(format string, args ...any) {
	j.add(format, args...)
	j.untilFailure(func() { j.fault = j.line(format, args...) })
}

func (j *journal) addRequest(format string, args ...any) {
	j.untilFailure(func() { j.requests = append(j.requests, j.line(format, args...)) })
}

// addRepetition is addRequest for a request that runs twice.
func (j *journal) addRepetition(format string, args ...any) {
	j.addRequest(format, args...)
	j.untilFailure(func() {
		if j.repetition == "" {
			j.repetition = j.line(format, args...)
		}
	})
}

// untilFailure calls record with mu held, unless the test has failed.
func (j *journal) untilFailure(record func()) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if !j.t.Failed() {
		record()
	}
}

// noticeFailure records the current time and place if the test has failed since the last call. The
// program reports failures directly to its t, so the kit can only poll for them.
func (j *journal) noticeFailure(format string, args ...any) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.failure == "" && j.t.Failed() {
		j.failure = j.line(format, args...)
	}
}

// line formats a line with the current time. The caller holds mu.
func (j *journal) line(format string, args ...any) string {
	at := time.Since(j.start).Round(time.Millisecond)
	return fmt.Sprintf("%12v  %s\n", at, fmt.Sprintf(format, args...))
}

// report is a [simtest.Report]. The causes and the advice come last, because readers look at the
// end of the output first.
func (j *journal) report(records []string) string {
	j.mu.Lock()
	defer j.mu.Unlock()
	requests := j.requests
	if !testing.Verbose() {
		records = slices.DeleteFunc(records, func(record string) bool {
			return strings.Contains(record, " level=INFO ")
		})
		records = records[max(0, len(records)-warningsMax):]
		requests = requests[max(0, len(requests)-requestsMax):]
	}
	return section("the last log records (process N is the host 127.1.0.N)", records...) +
		section("the schedule", j.lines...) +
		section("the last failed requests before the failure (-v shows all)", requests...) +
		section("the first request that was repeated", j.repetition) +
		section("the last fault before the failure", j.fault) +
		section("the failure was noticed", j.failure) + j.advice
}

// section formats lines under a title. It returns "" if the lines are empty.
func section(title string, lines ...string) string {
	text := strings.Join(lines, "")
	if text == "" {
		return ""
	}
	return title + ":\n" + text
}
