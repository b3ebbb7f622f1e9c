package group

import (
	"time"
)

const (
	// PauseMin and PauseMax bound the backoff between the retries of a step.
	PauseMin, PauseMax = 20 * time.Millisecond, time.Second
	// StatusTimeout limits a request for the status of one of several members.
	StatusTimeout = time.Second
	// headStart is the time for which a survey waits for the member that it prefers.
	headStart = 250 * time.Millisecond
	// StepTimeout limits a request to the leader, which may have changed meanwhile.
	StepTimeout = 2 * time.Second
	// leaderTimeout limits a request to a member that is known to lead.
	leaderTimeout = 5 * time.Second
)
