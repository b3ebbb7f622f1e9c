package raftactor

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/engine/hooks"
	"example.com/raftactor/internal/host"
)

// skips are the parts of Options.Skip that concern one group.
type skips struct {
	named []raft.Index
	// bare lists the indices without a group name. They may be meant for any group that is opened
	// with these options.
	bare []raft.Index
	// setting lists all elements of Options.Skip, for every group, without white space.
	setting []string
}

var skipSyntax = regexp.MustCompile(`^(?:([\w.-]+)\s*:\s*)?(\d+)$`)

func parseSkip(list, group string) (s skips, err error) {
	if list == "" {
		return s, nil
	}
	for _, element := range splitList(list) {
		s.setting = append(s.setting, strings.Join(strings.Fields(element), ""))
		var name string
		var index uint64
		if parts := skipSyntax.FindStringSubmatch(element); parts != nil {
			if number, invalid := strconv.ParseUint(parts[2], 10, 64); invalid == nil {
				name, index = parts[1], number
			}
		}
		switch {
		case index == 0:
			err = errors.Join(err, fmt.Errorf("invalid index %q in Skip: want GROUP:INDEX with "+
				"commas, for example bank:4711,bank:4712", element))
		case name == "":
			s.bare = append(s.bare, raft.Index(index))
		case name == group:
			s.named = append(s.named, raft.Index(index))
		}
	}
	return s, err
}

// onTrial wraps newMachine, so that the member tries each command whose index Options.Skip lists
// without a group name, and skips it only if it fails. Neither the options nor the directory show
// which group the index is meant for, because other groups may be opened later or in a different
// process. Only the failure of the command identifies the group, and the command fails on all
// members alike.
func (s skips) onTrial(
	newMachine func() raft.Machine, failures hooks.FailureNotes,
) func() raft.Machine {
	return func() raft.Machine {
		m := hooks.MachineOf(newMachine())
		m.Trial = hooks.Trial{Indices: s.bare, Setting: s.setting}
		// A Value can undo a failed attempt to apply a command, so it needs no record of earlier
		// failures. Its members reach the same decision even if only some of them have tried the command
		// before.
		if isValue := m.History != nil; !isValue {
			m.Trial.Failures = failures
		}
		return m
	}
}

// failureNotes returns the file in which a user's own state machine records its failed commands, or
// nil if the member has no directory.
func failureNotes(dir, group string) hooks.FailureNotes {
	if dir == "" {
		return nil
	}
	return host.FailureFileOf(dir, group)
}
