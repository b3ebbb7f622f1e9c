package member

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync/atomic"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/contract/keeper"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/internal/platform/descriptors"
	"example.com/raftactor/internal/platform/synced"
)

// An unfinishedDeletion remembers that this member, as the leader, has removed others in order to
// delete the group. If the caller of the deletion dies, a smaller group is left, and its log looks
// the same as after ordinary removals. Only this member knows that the advice to delete the group
// is right.
type unfinishedDeletion struct {
	// file is the path at which note is stored across restarts, or "".
	file string
	// note describes the deletion in progress, or is nil. Any goroutine may read it.
	note atomic.Pointer[deletionNote]
	// saved is the note that was last written to the file. Owned by the goroutine of life.run.
	saved *deletionNote
}

// A deletionNote describes the last removal, and lists the members' addresses from before the first
// removal.
type deletionNote = keeper.RemovedForDeletion

func (d *unfinishedDeletion) load(file string) {
	d.file = file
	var note deletionNote
	if text, err := descriptors.ReadFile(file); err == nil && json.Unmarshal(text, &note) == nil {
		d.saved = &note
		d.note.Store(&note)
	}
}

// record stores a note in memory, together with the addresses of earlier notes. It does not block,
// so the raft actor may call it.
func (d *unfinishedDeletion) record(note deletionNote) {
	if earlier := d.note.Load(); earlier != nil {
		note.Addresses = append(note.Addresses, earlier.Addresses...)
	}
	slices.Sort(note.Addresses)
	note.Addresses = slices.Compact(note.Addresses)
	d.note.Store(&note)
}

// save brings the file up to date. A deletion counts as abandoned when the group has grown again.
func (d *unfinishedDeletion) save(own *raft.Status) {
	note := d.note.Load()
	hasGrown := note != nil && own.LastIndex >= note.Index && len(own.Members) > note.Remaining
	if hasGrown && d.note.CompareAndSwap(note, nil) {
		note = nil
	}
	if note == d.saved || d.file == "" {
		return
	}
	d.saved = note
	if note == nil {
		_ = os.Remove(d.file) // if this fails, the next start removes it
		return
	}
	text, _ := json.Marshal(note)             // it has only plain fields
	_ = synced.WriteFile(d.file, text, 0o600) // if this fails, a restart loses the note
}

// problem returns the DELETING problem, or nil unless the group is still as small as the deletion
// left it.
func (d *unfinishedDeletion) problem(own *raft.Status) *raft.Problem {
	note := d.note.Load()
	if note == nil || note.GroupID != own.GroupId || len(own.Members) > note.Remaining ||
		raftstatus.Member(own, own.Id) == nil {
		return nil
	}
	command := "call Delete again"
	if len(note.Addresses) > 0 {
		command = fmt.Sprintf(`run "raftctl groups delete --group %s --yes --at %s"`, own.Group,
			strings.Join(note.Addresses, ","))
	}
	return &raft.Problem{
		Kind: raft.Problem_DELETING,
		Detail: "a deletion has removed members, and has not finished; to keep the group, add " +
			"them again; to finish the deletion, " + command,
	}
}
