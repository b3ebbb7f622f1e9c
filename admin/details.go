package admin

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group/verdict"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/internal/wire/rafterr"
	"example.com/raftactor/raftpb"
)

// The text of a problem, a note, a log record or an error may quote the program's data, such as the
// key of a map that a snapshot could not encode, or the value of a panic. Such a text cannot be
// told from a harmless one, and may come from a member of another release. So a request without
// ReadDetails gets none of them. This file replaces them before anything is derived from them, and
// keeps only kinds, numbers, and the names of groups and members.

// seeDetails stands in for a hidden text.
const seeDetails = "raftctl status shows the details, and so does this page if its Authorize " +
	"allows ReadDetails"

// A redactable is a value in two forms: with its details, and without them.
type redactable[T any] struct{ full, redacted T }

func (r redactable[T]) get(withDetails bool) T {
	if withDetails {
		return r.full
	}
	return r.redacted
}

// redacted returns a copy without details.
func (s statuses) redacted() statuses {
	g := *s.Group
	g.Own, g.Leader, g.Best = redactStatus(g.Own), redactStatus(g.Leader), redactStatus(g.Best)
	g.Answers, g.Errors = map[uint64]*raft.Status{}, map[uint64]error{}
	for id, answer := range s.Answers {
		g.Answers[id] = redactStatus(answer)
	}
	for id, err := range s.Errors {
		g.Errors[id] = redactCause(err)
	}
	return statuses{&g, redactCause(s.ownErr), s.failedID}
}

// redactStatus returns a status without details. s may be nil, and is not changed.
func redactStatus(s *raft.Status) *raft.Status {
	if len(s.GetProblems())+len(s.GetNotes())+len(s.GetEvents()) == 0 {
		return s
	}
	s = proto.CloneOf(s)
	for _, p := range s.Problems {
		p.Detail = seeDetails
		if p.Kind == raft.Problem_DELETING { // the verdict quotes it
			p.Detail = "a deletion of the group has not finished: " + seeDetails
		}
	}
	if len(s.Notes) > 0 {
		s.Notes = []string{fmt.Sprintf("%d hidden; %s", len(s.Notes), seeDetails)}
	}
	s.Events = nil // see record.redacted
	return s
}

// redactCause returns what a verdict may show of the error of a status request, or nil.
func redactCause(err error) error {
	if stranger, ok := errors.AsType[verdict.StrangerError](err); ok {
		return stranger
	}
	f := rafterr.FailureOf(err)
	if f == nil {
		return nil
	}
	cause := seeDetails
	if f.Index != 0 {
		cause = fmt.Sprintf("the command at index %d is the cause; %s", f.Index, seeDetails)
	}
	return &raft.RejectedError{Failure: &raftpb.Failure{Kind: f.Kind, Index: f.Index, Cause: cause}}
}

// plainRecord matches the message of a log record, which is constant, and its first attributes as
// long as they are IDs, terms or indices. The text does not show where any other value ends.
var plainRecord = regexp.MustCompile(
	`^(.*?)((?: (?:leader|term|index|peer|from|to|by)=\d+)*)(?: \S+=|\n|$)`)

func (r record) redacted() record {
	parts := plainRecord.FindStringSubmatch(r.Text)
	if plain := parts[1] + parts[2]; plain != r.Text {
		r.Text = plain + " details=hidden"
	}
	return r
}

// redactHealth describes the error of a group's Health by the kinds of its problems. problem is the
// sentinel that err matches.
func redactHealth(group string, err, problem error) string {
	text := fmt.Sprintf("group %q: %v", group, problem)
	if unhealthy, ok := errors.AsType[*raft.UnhealthyError](err); ok {
		var kinds []string
		for _, p := range raftstatus.Causes(unhealthy.Problems) {
			kinds = append(kinds, p.Kind.String())
		}
		text += ": " + strings.Join(slices.Compact(kinds), ", ")
	}
	return text
}

// A redactedError matches the same errors as its cause, but does not have its text.
type redactedError struct{ cause error }

func (redactedError) Error() string { return "admin: the action has failed: " + seeDetails }

func (e redactedError) Is(target error) bool { return errors.Is(e.cause, target) }

// redactFailure hides the error of an action if it may come from the program's state machine. The
// group's reasons for rejecting a change of its members or its leader are about those alone.
func redactFailure(action Action, err error) error {
	if action == TakeSnapshot || action == Backup || rafterr.FailureOf(err) != nil {
		return redactedError{err}
	}
	return err
}

// redacted returns a table that has only the number of t's rows, if t is private.
func (t Table) redacted() Table {
	if !t.IsPrivate {
		return t
	}
	row := Row{
		Cells:     []string{fmt.Sprint(len(t.Rows)), "shown if Authorize allows ReadDetails"},
		IsProblem: slices.ContainsFunc(t.Rows, func(r Row) bool { return r.IsProblem }),
	}
	return Table{Title: t.Title, Columns: []string{"Rows", "Details"}, Rows: []Row{row}}
}
