// Package grainadmin is the protocol between "raftctl grains" and the partitions of durable grains.
//
// raftctl does not link module cluster, and reaches only the ports of members. A request therefore
// goes to the actor that serves raftctl in the leader's process. The leader makes a change with the
// same writes that a grain uses, so the log needs no further kind of command.
//
// The types travel as JSON, so their JSON names must not change.
package grainadmin

import (
	"hash/crc32"
	"time"
)

// HoldCommand begins the command with which a backup tells a partition to accept no messages from
// other partitions. A duration in milliseconds follows, as text.
const HoldCommand = "hold "

// A Subject is what an inspection looks at.
type Subject string

const (
	// Grains selects the grains of a Kind, without their states.
	Grains Subject = "grains"
	// BrokenGrains selects the grains that hang, or have recently failed to start for a call.
	BrokenGrains Subject = "broken"
	// State selects the state of the grain with a Kind and an Identity.
	State Subject = "state"
	// Messages selects the messages that are due or have failed, optionally only those for a Kind.
	// With an Identity, it selects all messages and reminders of one grain.
	Messages Subject = "messages"
	// OneMessage selects the message with an ID.
	OneMessage Subject = "message"
)

// An Inspection asks a partition for one page of grains or messages.
type Inspection struct {
	Subject  Subject `json:"subject"`
	Kind     string  `json:"kind,omitzero"`
	Identity *string `json:"identity,omitzero"`
	ID       string  `json:"id,omitzero"`
	// OnlyFailing leaves out the messages that have neither failed nor hang.
	OnlyFailing bool `json:"onlyFailing,omitzero"`
	// From is the previous page's Report.Next, or empty for the first page. The page has at most Limit
	// rows.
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

// A Change is an action, and the grain or the message to which it applies.
type Change struct {
	Action   Action `json:"action"`
	Kind     string `json:"kind,omitzero"`
	Identity string `json:"identity,omitzero"`
	ID       string `json:"id,omitzero"`
}

// A Report is one page of an inspection. In the reply to a change, it contains the grain or the
// message as it was before the change.
type Report struct {
	Grains   []Grain   `json:"grains,omitzero"`
	Messages []Message `json:"messages,omitzero"`
	// Next is empty in the last page of a partition. An earlier page may have no rows.
	Next []byte `json:"next,omitzero"`
}

// A Grain describes a grain. It is also a line of raftctl's JSON output.
type Grain struct {
	Kind       string `json:"kind"`
	Identity   string `json:"identity"`
	StateBytes int    `json:"stateBytes"`
	// Problem describes why the grain hangs or fails to start. It is set for the subject BrokenGrains.
	Problem string `json:"problem,omitzero"`
	// Stored is the state as it is stored. A list leaves it out.
	Stored []byte `json:"stored,omitzero"`
}

// A Message describes a message to a grain. It is also a line of raftctl's JSON output.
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
	// RunningMs is how long the grain has been handling the message, or zero if it is not handling it.
	RunningMs int64 `json:"runningMs,omitzero"`
}

// PartitionOf returns the partition of a grain. It ignores the kind, so that the grains of one
// identity are in one partition. The result never changes between releases.
func PartitionOf(identity string, count int) int {
	return int(crc32.ChecksumIEEE([]byte(identity)) % uint32(count))
}
