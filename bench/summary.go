package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
)

// A headline is a row of the table in the project's README.md. Its cells have a figure of raftactor
// for each of headlineColumns, and in brackets what it is compared with.
type headline struct {
	title, workload, contender string
	// comparison is nil if no other library has such a call.
	own, comparison showSeries
}

var headlineColumns = []int{1, 64, 1024}

func headlines() []headline {
	rate := medianOf(perSecond, significant)
	return []headline{
		{"`Value.Propose` at the leader", "W3", openJSON.name, rate, ratioToLikePeer},
		{"`Value.Ask` with `Subscribe`", "W3", ourAsk.name, rate, ratioToLikePeer},
		{"`Value.Propose` at a follower", "W3", openFollower.name, rate, ratioToLikePeer},
		{"`Value.Propose` through `Connect`", "W3", openClient.name, rate, nil},
		{"`raft.Propose` from an actor", "W3", ourMessages.name, rate, ratioToLikePeer},
		{"`raft.Propose` through remoting", "W3", ourRemoting.name, rate, nil},
		{"`Value.Propose` in memory", "W1", openJSON.name, rate, ratioToLikePeer},
		{"`Value.Read` at the leader", "R3", openJSON.name, rate, ratioToLikePeer},
		{"`Client.Query` at the leader", "R3", ours.name, rate, ratioToLikePeer},
		{
			"failover after `kill -9`", "failover", ours.name,
			medianOf(failoverMicros, asMicros), shortestFailoverOfPeers,
		},
	}
}

func shortestFailoverOfPeers(_ *series, others []*series) string {
	if peer := lowest(failoverMicros, isLibrary)(others); peer != nil {
		return asMicros(figureOf(peer.Rounds, failoverMicros).median)
	}
	return ""
}

// writeSummary replaces those rows of a page's table for which a report has figures.
func writeSummary(name string, r report) error {
	page, err := os.ReadFile(name)
	if err != nil {
		return err
	}
	lines := strings.Split(string(page), "\n")
	for _, h := range headlines() {
		texts, start := h.texts(good(r)), "| "+h.title+" |"
		if slices.Max(texts) == "" {
			continue
		}
		k := slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, start) })
		if k < 0 {
			return fmt.Errorf("-summary: %s lacks a row: add a line that begins with %q", name, start)
		}
		lines[k] = start + " " + strings.Join(texts, " | ") + " |"
	}
	return os.WriteFile(name, []byte(strings.Join(lines, "\n")), 0o644)
}

// texts returns a text for each column, from the first cell that fits. It is empty without one,
// or without the peer for its comparison.
func (h headline) texts(all []*series) []string {
	texts := make([]string, len(headlineColumns))
	for _, others := range groupBy(all, func(s *series) cell { return s.Cell }) {
		c, s := others[0].Cell, seriesNamed(others, h.contender)
		k := slices.Index(headlineColumns, c.Outstanding)
		if s == nil || k < 0 || texts[k] != "" ||
			c.Workload != h.workload || c.PayloadBytes != commandBytesMin {
			continue
		}
		if h.comparison == nil {
			texts[k] = h.own(s, others)
		} else if comparison := h.comparison(s, others); comparison != "" {
			texts[k] = h.own(s, others) + " (" + comparison + ")"
		}
	}
	return texts
}
