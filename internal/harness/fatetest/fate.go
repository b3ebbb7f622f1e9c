// Package fatetest makes the requests of a program fail in each way that the library's errors
// allow.
//
// The library hides most faults by its retries, so faults alone would rarely run the program's
// handling of errors. A [Chooser] therefore picks a [Fate] for each request, and a [Kit] brings
// that fate about.
package fatetest

import (
	"context"

	"google.golang.org/protobuf/proto"

	"example.com/raftactor/internal/contract/hooks"
)

// A Chooser picks fates. Its methods are safe for concurrent use, and do not block.
type Chooser interface {
	// OnRequest chooses the fate of a request. Unless end is nil, the caller passes it the outcome.
	// The outcome of a delayed request is that of its late attempt.
	OnRequest(context.Context, Request) (_ Fate, end func(Outcome))
	// OnTurn chooses the fate of a durable grain's turn whose code has run.
	OnTurn(r Request, hasFailed bool) Fate
}

// An Observer has the methods of [hooks.Kit] that only report.
type Observer interface {
	OnActivation(kind, identity string)
	OnRaftActor(hooks.RaftActor)
	OnStreamEnd(group string, err error)
}

// A Kit implements [hooks.Kit].
type Kit struct {
	Observer
	Chooser Chooser
}

// A Request describes a request or a turn. A [Chooser] keeps neither Command nor Message.
type Request struct {
	Class Class
	// Group and Command are set for a group.
	Group   string
	Command []byte
	// Kind, Identity and Message are set for a grain.
	Kind, Identity string
	Message        proto.Message
}

// A Class has the requests that can fail in the same ways.
type Class int

// The classes. A LetterTurn handles a reminder, or a message of Tell.
const (
	Command Class = iota
	FencedCommand
	Alarm
	Read
	GrainCall
	CallTurn
	LetterTurn
)

// A Fate is what a [Kit] does to a request or a turn.
type Fate int

const (
	// Untouched leaves it to the library.
	Untouched Fate = iota
	// Rejected fails it with an error that promises no effect.
	Rejected
	// RequestLost fails it with an unknown outcome, and without an effect.
	RequestLost
	// ReplyLost fails it with an unknown outcome after it has had its effect.
	ReplyLost
	// Delayed fails it with an unknown outcome before it has its effect.
	Delayed
	// Repeated drops the effects of a turn as a crash does, so that its message arrives again.
	Repeated
)

// An Outcome is the end of a request. A lost reply counts as Succeeded.
type Outcome int

// The outcomes.
const (
	Succeeded Outcome = iota
	NotApplied
	Unknown
)
