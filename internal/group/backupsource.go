package group

import (
	"cmp"
	"errors"
	"maps"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/engine/raftstatus"
	"example.com/raftactor/internal/group/verdict"
)

// A BackupSource is a member that may make a backup.
type BackupSource struct {
	Member *actor.PID
	Status *raft.Status
}

// An UnservedError is the reason why a member has not made a backup. Nothing was kept, and another
// member may do better.
type UnservedError struct{ Cause error }

func (e UnservedError) Error() string { return e.Cause.Error() }

func (e UnservedError) Unwrap() error { return e.Cause }

// BackupSourcesOf returns the members of a group that have answered. The leader comes first, so
// that the work for many groups is spread as the leaders are.
func BackupSourcesOf(name string, g *verdict.Group) (sources []BackupSource) {
	for _, id := range slices.Sorted(maps.Keys(g.Answers)) {
		s, position := g.Answers[id], len(sources)
		if s == g.Leader {
			position = 0
		}
		sources = slices.Insert(sources, position, BackupSource{memberOf(name, s, id), s})
	}
	return sources
}

// TryBackup calls backUp with the soundest of the sources, and with the earlier one among equals. A
// status does not show all that keeps a member from making a backup: an idle one does not know that
// its disk hangs. So after an [UnservedError], TryBackup calls passOver and tries the next source.
// It returns the last one that it has tried. sources must not be empty.
func TryBackup(
	sources []BackupSource, backUp func(BackupSource) error, passOver func(BackupSource, error),
) (BackupSource, error) {
	sources = slices.Clone(sources)
	slices.SortStableFunc(sources, func(a, b BackupSource) int {
		return cmp.Compare(a.hindrance(), b.hindrance())
	})
	for ; ; sources = sources[1:] {
		err := backUp(sources[0])
		if len(sources) == 1 || !errors.As(err, new(UnservedError)) {
			return sources[0], err
		}
		passOver(sources[0], err)
	}
}

// hindrance returns the fault of a source. One that is not ready, or is about to drop entries for
// lack of room, may never have all commands. It ranks with those whose machines hang.
func (s BackupSource) hindrance() raftstatus.Fault {
	fault := raftstatus.OwnFault(s.Status)
	if !raftstatus.IsReady(s.Status) || raftstatus.IsMachineLate(s.Status) ||
		raftstatus.Has(s.Status, raft.Problem_DISK_NEARLY_FULL) {
		return max(fault, raftstatus.MachineStalled)
	}
	return fault
}

// isFit reports whether a source has no hindrance, and has not been slow a short time ago.
func (s BackupSource) isFit() bool {
	return s.Status.Id != 0 && s.hindrance() == raftstatus.NoFault && s.Status.UnfitReason == ""
}
