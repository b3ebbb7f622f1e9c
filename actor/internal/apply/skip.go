package apply

import (
	"fmt"
	"slices"
	"strings"

	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/node"
)

// newMachine returns a new state machine in its initial state.
func (a *applier) newMachine() *hooks.Machine {
	m := hooks.MachineOf(a.NewMachine())
	if storage, ok := hooks.As[hooks.ScratchStorage](a.Storage); ok && m.SetScratch != nil {
		m.SetScratch(storage.UseScratch())
	}
	if storage, ok := hooks.As[hooks.ArchiveStorage](a.Storage); ok && m.SetArchive != nil {
		m.SetArchive(storage)
	}
	return m
}

// skip records that a command is skipped, so that subscribers do not get it, and its requests are
// rejected. It returns an error if the command has succeeded, unless the operator insists.
func (a *applier) skip(index node.Index, id *session.CommandID, s *step) error {
	isListedTwice := slices.Contains(a.Skip[slices.Index(a.Skip, index)+1:], index)
	if !isListedTwice && a.hasSucceeded(index) {
		return fmt.Errorf("raft: Skip names the index %d of the group %q, but this member has "+
			"applied that command, and its caller may have the result: remove the index from "+
			"RAFTACTOR_SKIP (Options.Skip, Config.Skip) on all members, and check the group and "+
			"the index in the error of the failed member; to erase the command's effect on "+
			"purpose, because it fails on other members or in a replay, list it twice",
			index, a.Group)
	}
	a.Logger.Warn("command skipped", "index", uint64(index))
	a.sessions.Suppressed.Add(index)
	a.setResult(id, &request.Reply{Index: index, Term: session.TermSkipped})
	s.kind, s.reply = stepDone, skippedReply(index)
	return nil
}

// skipSetting returns the value of Options.Skip that skips index in addition to the current ones.
func (a *applier) skipSetting(index string) string {
	elements := slices.Clone(a.machine.SkipSetting)
	if elements == nil { // the member was spawned with a raft.Config, not with Options
		for _, skipped := range a.Skip {
			elements = append(elements, fmt.Sprintf("%s:%d", a.Group, skipped))
		}
	}
	return strings.Join(append(elements, a.Group+":"+index), ",")
}
