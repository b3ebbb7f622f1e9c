// Package replaytest lets our tests take their seed from the command raftreplay.
package replaytest

import (
	"os"
	"strconv"
	"strings"
)

// Seed returns the seed with which raftreplay has started this process, or 0 under go test.
func Seed() uint64 {
	text, _, _ := strings.Cut(os.Getenv("RAFTREPLAY"), "/") // the order follows
	seed, _ := strconv.ParseUint(text, 10, 64)              // 0 without the variable
	return seed
}
