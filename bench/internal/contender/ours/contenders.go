package ours

import "example.com/raftactor/bench/internal/contender"

// Contenders returns the ways to use raftactor, in the order of the table. Deadline stands
// beside its peers instead.
func Contenders() []contender.Contender {
	return []contender.Contender{
		Client, messages, Remoting, OverRemoting, JSON, Protobuf, nested,
		Submit, Ask, Follower, Connected, withMap, sharing,
	}
}
