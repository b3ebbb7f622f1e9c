// Package grainadmin is the protocol between "raftctl grains" and the partitions of durable grains.
//
// raftctl does not link the module cluster, and reaches only the ports of members. A command in a
// partition's log would not do: an older copy would ignore it. So a request goes to the agent of
// the leader's process, which an older release rejects. The leader makes a change with the writes
// that a turn uses, which all releases apply.
//
// The types travel as JSON, so their names for it must stay.
package grainadmin

import (
	"hash/crc32"
	"time"
)

// HoldCommand begins the command with which a backup has a partition accept no mail. A duration in
// milliseconds follows, as text.
const HoldCommand = "hold "

// A Subject is what an inspection looks at.
type Subject string

const (
	// Grains are those of a Kind, without their states.
	Grains Subject = "grains"
	// BrokenGrains are those that hang, or have lately failed to start for a call.
	BrokenGrains Subject = "broken"
	// State is that of the grain with a Kind and an Identity.
	State Subject = "state"
	// Messages are those that are due or have failed. A Kind narrows them. With an Identity, they
	// are all messages and reminders of one grain.
	Messages Subject = "messages"
	// OneMessage is the message with an ID.
	OneMessage Subject = "message"
)

// An Inspection asks for a page of a subject.
type Inspection struct {
	Subject  Subject `json:"subject"`
	Kind     string  `json:"kind,omitzero"`
	Identity *string `json:"identity,omitzero"`
	ID       string  `json:"id,omitzero"`
	// OnlyFailing leaves out the messages that have neither failed nor hang.
	OnlyFailing bool `json:"onlyFailing,omitzero"`
	// From is Report.Next of the page before. The page has at most Limit rows.
	From  []byte `json:"from,omitzero"`
	Limit int    `json:"limit,omitzero"`
}

// An Action is a kind of change.
type Action string

// Restart and Delete apply to the grain with a Kind and an Identity, and the others to the message
// with an ID.
const (
	Restart Action = "restart"
	Delete  Action = "delete"
	Retry   Action = "retry"
	Skip    Action = "skip"
	Drop    Action = "drop"
)

// A Change is an action with its object.
type Change struct {
	Action   Action `json:"action"`
	Kind     string `json:"kind,omitzero"`
	Identity string `json:"identity,omitzero"`
	ID       string `json:"id,omitzero"`
}

// A Report is a page, or has the object of a change as it was before.
type Report struct {
	Grains   []Grain   `json:"grains,omitzero"`
	Messages []Message `json:"messages,omitzero"`
	// Next is empty in the last page of a partition. An earlier page may have no rows.
	Next []byte `json:"next,omitzero"`
}

// A Grain is also a line of raftctl's JSON.
type Grain struct {
	Kind       string `json:"kind"`
	Identity   string `json:"identity"`
	StateBytes int    `json:"stateBytes"`
	// Problem is set for one of the BrokenGrains.
	Problem string `json:"problem,omitzero"`
	// Stored is the state as it is stored. A list leaves it out.
	Stored []byte `json:"stored,omitzero"`
}

// A Message is also a line of raftctl's JSON.
type Message struct {
	// ID begins with the number of the partition and a hyphen.
	ID       string `json:"id"`
	Kind     string `json:"kind"`
	Identity string `json:"identity"`
	Type     string `json:"type"`
	// Text is the start of the message's content.
	Text     string    `json:"text,omitzero"`
	Due      time.Time `json:"due"`
	Reminder string    `json:"reminder,omitzero"`
	PeriodMs int64     `json:"periodMs,omitzero"`
	Failures uint64    `json:"failures,omitzero"`
	Cause    string    `json:"cause,omitzero"`
	// RunningMs is the age of the message's turn, if it has one now.
	RunningMs int64 `json:"runningMs,omitzero"`
}

// PartitionOf returns the partition of a grain. It ignores the kind, so that the grains of one
// identity are in one partition. The result never changes between releases.
func PartitionOf(identity string, count int) int {
	return int(crc32.ChecksumIEEE([]byte(identity)) % uint32(count))
}
