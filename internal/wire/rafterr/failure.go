package rafterr

import (
	"errors"
	"strings"
	"unicode"

	"example.com/raftactor/internal/platform/printable"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A MachineError is an error of the program's state machine that fails its member. A restart seldom
// cures it, so health probes and the advice to operators depend on its Kind.
type MachineError struct {
	Kind raftpb.Failure_Kind
	// Index and Advice are as in [raftpb.Failure].
	Index  node.Index
	Advice string
	Cause  error
	// Stack is a line break followed by the stack of a panic, or empty.
	Stack string
}

func (e *MachineError) Error() string { return withAdvice(e.Cause.Error(), e.Advice) + e.Stack }

func (e *MachineError) Unwrap() error { return e.Cause }

// FailedText precedes the reason of a failure.
const FailedText = "the member has failed: "

// ListedFailure returns the error of a group that a system has listed as failed, or nil.
func ListedFailure(g *raftpb.ListedGroup) error {
	if g.GetFailureDetails() == nil {
		return nil
	}
	return &listedError{g.FailureDetails}
}

// A listedError is a failure in a list of groups.
type listedError struct{ failure *raftpb.Failure }

func (e *listedError) Error() string { return FailedText + Text(e.failure) }

// A FailedError is the error of a request to a member in this process that has failed.
type FailedError struct{ Cause error }

func (e *FailedError) Error() string { return FailedText + e.Cause.Error() }

func (e *FailedError) Unwrap() error { return e.Cause }

// failureBytesMax limits the [Text] of a failure. The text is short enough that a connection does
// not truncate it again.
const failureBytesMax = 480

// Describe returns the error with which a member has failed in the form for other processes: one
// line of valid UTF-8. Advice that does not fit is left out entirely, because truncating it could
// change the index that it names.
func Describe(cause error) *raftpb.Failure {
	f := &raftpb.Failure{}
	if e, ok := errors.AsType[*MachineError](cause); ok {
		f.Kind, f.Index, f.Advice, cause = e.Kind, uint64(e.Index), e.Advice, e.Cause
	}
	f.Cause = strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, firstLine(cause.Error()))
	if len(Text(f)) > failureBytesMax || strings.Contains(cause.Error(), "\n") {
		f.Advice = ""
	}
	f.Cause = printable.Shorten(f.Cause, failureBytesMax)
	return f
}

// Text returns the cause of a failure with the member's advice.
func Text(f *raftpb.Failure) string { return withAdvice(f.GetCause(), f.GetAdvice()) }

// FailureOf returns the first failure of a member that the error of a request reports, or nil. The
// error may be nil, or join those of several members.
func FailureOf(err error) *raftpb.Failure { return findFailure(err) }

// findFailure searches the tree of err for a failure. Unlike [errors.As], it continues with the
// other joined errors after a rejection that contains no failure.
func findFailure(err error) *raftpb.Failure {
	switch e := err.(type) {
	case *raftpb.RejectedError:
		return e.Failure
	case *listedError:
		return e.failure
	case *FailedError:
		return Describe(e.Cause)
	case interface{ Unwrap() error }:
		return findFailure(e.Unwrap())
	case interface{ Unwrap() []error }:
		for _, part := range e.Unwrap() {
			if f := findFailure(part); f != nil {
				return f
			}
		}
	}
	return nil
}

func withAdvice(cause, advice string) string {
	if advice == "" {
		return cause
	}
	return cause + "; " + advice
}

func firstLine(text string) string {
	line, _, _ := strings.Cut(text, "\n")
	return line
}
