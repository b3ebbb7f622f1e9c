package main

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"example.com/raftactor/bench/internal/page"
)

// published lists the rows of the table in RESULTS.md, in its order.
var published = []string{
	"propose/leader/Ask",
	"propose/follower/Propose",
	"propose/client/Propose",
	"plain/remoting/Client",
	"plain/remoting/Client-follower",
	"command/2KB/struct",
	"command/2KB/protobuf",
	"command/union/struct",
	"command/batch/struct",
	"read/leader/AskRead",
	"read/leader/Query.Ask",
	"read/client/Query.Get",
	"read/client/Query.GetLocal",
	"subscribe/leader/1000",
	"subscribe/client/100",
	"watch/leader/100",
	"follow/leader/100",
	"plain/subscribe-local/100/Client",
	"history/2KB/Propose",
	"subscribe/SubscribeFrom-client",
	"history/Follow-client",
	"history/raftctl-log",
	"map/Get",
	"map/int/Get",
	"state/100000/go-map/snapshot",
	"state/100000/go-map/restart",
	"state/100000/go-map/raftctl-show",
	"state/100000/go-map/ReadBackup",
	"state/100000/Map/snapshot",
	"state/100000/Map/join",
	"state/100000/int-keys/go-map/snapshot",
	"state/100000/slices/go-map/snapshot",
	"state/100000/pointers/go-map/snapshot",
	"state/100000/pointers/Map/snapshot",
	"state/1000000/go-map/snapshot",
	"grain/100B/write",
	"grain/50KB/write",
	"grain/50KB-protobuf/write",
	"grain/50KB/read",
	"topic/Publish/100",
	"groups/raftctl-status-all",
	"kit/Run-2000",
	"kit/Check-320",
}

// publish replaces the section "wide" of the page that the settings name.
func publish(s *settings, results []result) error {
	command := strings.Join(append([]string{"go run ./wide"}, os.Args[1:]...), " ")
	origin := page.Origin(command, page.DescribeMachine(s.dir), page.BuiltCommit())
	isPage, err := page.Replace(s.markdown, "wide", markdown(results)+"\n"+origin+"\n")
	if err == nil && !isPage {
		err = fmt.Errorf("%s is no page with marks, such as RESULTS.md", s.markdown)
	}
	if err != nil {
		return fmt.Errorf("-markdown: %w", err)
	}
	return nil
}

// markdown returns a table of the results that have a baseline.
func markdown(results []result) string {
	var table strings.Builder
	table.WriteString("| row | CPU | allocations | baseline | ratio (range) | longest command |\n")
	table.WriteString("|---|--:|--:|---|--:|--:|\n")
	inOrder := slices.SortedStableFunc(slices.Values(results), func(a, b result) int {
		return slices.Index(published, a.name) - slices.Index(published, b.name)
	})
	for _, r := range inOrder {
		if r.baseline == "" {
			continue
		}
		ratio, spread := r.ratio(cpu)
		fmt.Fprintf(&table, "| %s | %s | %.0f | %s | %s %s | %s |\n", r.name,
			duration(r.median(cpu)), r.median(allocations), r.baseline, ratio, spread, r.pause())
	}
	return table.String()
}
