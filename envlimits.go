package raftactor

import (
	"errors"
	"math"
	"strconv"
	"strings"
	"time"

	raft "example.com/raftactor/actor"
)

// setLimit sets the duration, size or count that an environment variable names. name is the
// variable's name without the prefix. Open checks the ranges.
func (o *Options) setLimit(name, value string) (err error) {
	l := &o.Limits
	durations := map[string]*time.Duration{
		"TICK_INTERVAL": &l.TickInterval, "HEARTBEAT_INTERVAL": &l.HeartbeatInterval,
		"ELECTION_TIMEOUT": &l.ElectionTimeout, "DISK_STALL_TIMEOUT": &l.DiskStallTimeout,
		"REQUEST_TIMEOUT": &l.RequestTimeout, "PEER_TIMEOUT": &o.PeerTimeout,
	}
	numbers := map[string]*int{
		"COMMAND_BYTES_MAX": &l.CommandBytesMax, "QUEUE_BYTES_MAX": &o.QueueBytesMax,
		"SESSIONS_MAX": &l.SessionsMax, "SESSION_BYTES_MAX": &l.SessionBytesMax,
		"UNCOMMITTED_BYTES_MAX": &l.UncommittedBytesMax,
		"UNAPPLIED_BYTES_MAX":   &l.UnappliedBytesMax,
		"REQUESTS_MAX":          &l.RequestsMax, "REQUEST_BYTES_MAX": &l.RequestBytesMax,
		"PENDING_MAX": &l.PendingMax, "PENDING_BYTES_MAX": &l.PendingBytesMax,
		"SUBSCRIBERS_MAX": &l.SubscribersMax, "PEER_BYTES_MAX": &l.PeerBytesMax,
		"SNAPSHOT_ENTRIES": &l.SnapshotEntries, "SNAPSHOT_BYTES": &l.SnapshotBytes,
		"IN_FLIGHT_MAX": &o.InFlightMax, "IN_FLIGHT_BYTES_MAX": &o.InFlightBytesMax,
		"RETAIN_ENTRIES": &l.RetainEntries, "RETAIN_BYTES": &l.RetainBytes,
		"HISTORY_BYTES": &o.HistoryBytes,
	}
	switch {
	case durations[name] != nil:
		*durations[name], err = parseDuration(value)
	case numbers[name] != nil:
		*numbers[name], err = parseNumber(value, strings.Contains(name, "BYTES"))
	default:
		err = errors.New("unknown variable")
	}
	return err
}

func parseDuration(value string) (time.Duration, error) {
	if strings.EqualFold(value, "unlimited") {
		return raft.Unlimited, nil
	}
	d, err := time.ParseDuration(value)
	if err != nil {
		return 0, errors.New("want a duration with its unit, such as 500ms or 2s")
	}
	return d, nil
}

// parseNumber parses an integer or "unlimited". A size may end with KiB, MiB or GiB.
func parseNumber(value string, isSize bool) (int, error) {
	if strings.EqualFold(value, "unlimited") {
		return raft.Unlimited, nil
	}
	unit, want := 1, "want a whole number"
	if isSize {
		want = "want a number of bytes, or a size such as 512KiB, 64MiB or 1GiB"
		for suffix, bytes := range map[string]int{"KiB": 1 << 10, "MiB": 1 << 20, "GiB": 1 << 30} {
			if number, ok := strings.CutSuffix(value, suffix); ok {
				value, unit = strings.TrimSpace(number), bytes
				break
			}
		}
	}
	n, err := strconv.Atoi(value)
	if err != nil || n > math.MaxInt/unit || n < math.MinInt/unit {
		return 0, errors.New(want)
	}
	return n * unit, nil
}
