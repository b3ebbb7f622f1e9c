package client

import (
	"cmp"

	"example.com/raftactor/internal/wire/session"
)

// A resultWindow limits a client's commands in flight, so that their results do not get the
// client's session evicted. The group stores each result until a later command reports that the
// client has it, and evicts sessions when the stored results exceed Config.SessionBytesMax. So the
// client estimates the size of the results from the recent ones, and limits the commands that it
// sends beyond the oldest one without a result.
type resultWindow struct {
	// bytesMax is the group's limit, or zero if no member has named it.
	bytesMax uint64
	// meanBytes is the stored size of a recent result, or zero before the first one.
	meanBytes uint64
}

const (
	// sessionShare is the divisor for the group's limit: one client plans for 1/sessionShare of it.
	// The rest is for other clients, and for results that are larger than the recent ones.
	sessionShare = 4
	// unknownResultBytes is the estimate before the first result.
	unknownResultBytes = 1 << 20
	// recentResults is the number of results over which meanBytes is averaged.
	recentResults = 64
)

// hasRoom reports whether a command may be sent whose sequence exceeds the oldest command's by
// distance.
func (w *resultWindow) hasRoom(distance uint64) bool {
	budget := cmp.Or(w.bytesMax, session.BytesMaxDefault) / sessionShare
	return distance < session.SequencesMax &&
		distance*cmp.Or(w.meanBytes, unknownResultBytes) <= budget
}

// record records a result with dataBytes bytes of data.
func (w *resultWindow) record(dataBytes int) {
	stored := uint64(dataBytes) + session.ResultBytes
	w.meanBytes = (cmp.Or(w.meanBytes, stored)*(recentResults-1) + stored) / recentResults
}
