package group

import (
	"cmp"
	"errors"
	"maps"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group/verdict"
	"example.com/raftactor/internal/observe/raftstatus"
)

// A BackupSource is a member that may make a backup.
type BackupSource struct {
	Member *actor.PID
	Status *raft.Status
}

// An UnservedError is the reason why a member did not make a backup. Nothing was written, so the
// caller can try another member.
type UnservedError struct{ Cause error }

func (e UnservedError) Error() string { return e.Cause.Error() }

func (e UnservedError) Unwrap() error { return e.Cause }

// BackupSourcesOf returns the members of a group that have answered. The leader comes first, so
// that the backups of many groups are spread over the processes like their leaders.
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

// TryBackup calls backUp with the healthiest source, or the first of several equally healthy ones.
// A status does not show everything that keeps a member from making a backup: for example, an idle
// member does not know that its disk hangs. So after an [UnservedError], TryBackup calls passOver
// and tries the next source. It returns the last source that it has tried. sources must not be
// empty.
func TryBackup(
	sources []BackupSource, backUp func(BackupSource) error, passOver func(BackupSource, error),
) (BackupSource, error) {
	for sources = ranked(sources); ; sources = sources[1:] {
		err := backUp(sources[0])
		if len(sources) == 1 || !errors.As(err, new(UnservedError)) {
			return sources[0], err
		}
		passOver(sources[0], err)
	}
}

// BestBackupSource returns the source that [TryBackup] tries first.
func BestBackupSource(sources []BackupSource) BackupSource { return ranked(sources)[0] }

func ranked(sources []BackupSource) []BackupSource {
	return slices.SortedStableFunc(slices.Values(sources), func(a, b BackupSource) int {
		return cmp.Compare(a.rankingFault(), b.rankingFault())
	})
}

// rankingFault returns the fault by which a source is ranked. A source that is not ready, or is
// about to drop entries for lack of disk space, may never apply all commands. It ranks no better
// than a source whose state machine hangs.
func (s BackupSource) rankingFault() raftstatus.Fault {
	fault := raftstatus.OwnFault(s.Status)
	if !raftstatus.IsReady(s.Status) || raftstatus.IsMachineLate(s.Status) ||
		raftstatus.Has(s.Status, raft.Problem_DISK_NEARLY_FULL) {
		return max(fault, raftstatus.MachineStalled)
	}
	return fault
}

// isFit reports whether a source has no fault, and has not been slow recently.
func (s BackupSource) isFit() bool {
	return s.Status.Id != 0 && s.rankingFault() == raftstatus.NoFault && s.Status.UnfitReason == ""
}
