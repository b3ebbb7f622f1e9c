package ledger

import (
	"errors"
	"fmt"
	"hash/crc32"
	"strings"
)

// ErrLost means that a state lacks acknowledged commands.
var ErrLost = errors.New("acknowledged commands are lost")

// State is the replicated state of each group.
type State struct {
	Count int
	// Checksum covers all commands, in their order.
	Checksum uint32
	// Last is the latest command. It gives snapshots different sizes.
	Last string
}

// Command returns the nth command of each group, from 1 on. The sizes range from a part of a sector
// to several blocks, and every 150th command is too large for a direct write.
func Command(n int) string {
	words := []int{1, 90, 300, 1, 700, 20, 1200}[n%7]
	if n%150 == 0 {
		words = 40_000
	}
	return strings.Repeat(fmt.Sprintf("%07d;", n), words)
}

// Apply is the apply function of each group. It returns the number of applied commands.
func Apply(s *State, command string) (int, error) {
	s.Count++
	s.Checksum = crc32.Update(s.Checksum, crc32.IEEETable, []byte(command))
	s.Last = command
	return s.Count, nil
}

// Check returns an error unless s results from the first commands, including all acknowledged ones.
// It allows further commands, because a cut may keep a command before its acknowledgement.
func (s State) Check(acknowledged int) error {
	if s.Count < acknowledged {
		return fmt.Errorf("%w: got %d, want at least %d", ErrLost, s.Count, acknowledged)
	}
	var want State
	for want.Count < s.Count {
		_, _ = Apply(&want, Command(want.Count+1)) // never fails
	}
	if s != want {
		return fmt.Errorf("the state does not result from the first %d commands", s.Count)
	}
	return nil
}
