package group

import (
	"time"
)

const (
	// PauseMin and PauseMax are the pauses before a step is tried again.
	PauseMin, PauseMax = 20 * time.Millisecond, time.Second
	// StatusTimeout limits the time for the status of one of several members.
	StatusTimeout = time.Second
	// headStart is the time for which a survey waits for the member that it prefers.
	headStart = 250 * time.Millisecond
	// StepTimeout limits a request to the leader, which may have changed meanwhile.
	StepTimeout = 2 * time.Second
	// leaderTimeout limits the time for the status of a member that is known to lead.
	leaderTimeout = 5 * time.Second
)
