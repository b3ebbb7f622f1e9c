package inspect

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/alecthomas/kong"
	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/raftctl/backup"
	"example.com/raftactor/internal/raftctl/cmdline"
	"example.com/raftactor/internal/raftctl/dial"
	"example.com/raftactor/internal/raftctl/offline"
	"example.com/raftactor/internal/raftctl/print"
	"example.com/raftactor/internal/resources/rescue"
	"example.com/raftactor/persist"
)

// A dataSource has the arguments with which show and log find a group's data: a path, or the
// addresses of running members.
type dataSource struct {
	Path  string `arg:"" optional:"" help:"A stopped member's directory; for show, also a backup."`
	Group string `placeholder:"G" help:"Name of the group. Default: the only one."`

	At []string `placeholder:"HOST:PORT" env:"RAFTCTL_AT" help:"Member addresses, without a path."`

	Timeout          time.Duration `default:"10s" help:"Longest time to wait."`
	dial.Credentials `embed:""`

	newSystem func() *actor.ActorSystem
}

// AfterApply stores the factory that was passed to raftctl.Run. The parser calls it.
func (s *dataSource) AfterApply(newSystem func() *actor.ActorSystem) error {
	s.newSystem = newSystem
	return nil
}

// check returns an error unless the command line names one source. A path overrides RAFTCTL_AT.
func (s *dataSource) check(line *kong.Context) error {
	switch {
	case s.Path != "" && cmdline.HasFlag(line, "at"):
		return fmt.Errorf("use either the path %q or --at; name a group with --group", s.Path)
	case s.Path != "":
		return nil
	case len(s.At) == 0:
		return errors.New("name a path, or running members with --at")
	}
	return s.running().Validate()
}

func (s *dataSource) running() dial.ObservedGroup {
	return dial.ObservedGroup{
		Group: s.Group,
		At:    s.At, Timeout: s.Timeout, Credentials: s.Credentials, NewSystem: s.newSystem,
	}
}

// isStore reports whether the path is the directory of a store.
func (s *dataSource) isStore() bool { return rescue.HasStore(s.Path) }

// storedMember returns the group's member in the store at the path.
func (s *dataSource) storedMember() (*persist.StoredMember, error) {
	if err := rescue.CheckFinished(s.Path); err != nil {
		return nil, err
	}
	members, err := persist.ReadMembers(s.Path)
	if errors.Is(err, persist.ErrDamaged) {
		return nil, fmt.Errorf("%w; read another member's directory, or give raftctl show a file "+
			"of the subdirectory snapshots", err)
	} else if err != nil {
		return nil, err
	}
	var groups []string
	for _, m := range members {
		groups = append(groups, m.Group)
	}
	group, err := s.chooseGroup(groups)
	if err != nil {
		return nil, err
	}
	members = slices.DeleteFunc(members, func(m *persist.StoredMember) bool {
		return m.Group != group
	})
	return slices.MaxFunc(members, func(a, b *persist.StoredMember) int {
		return cmp.Compare(a.Commit, b.Commit)
	}), nil
}

// openBackup opens the backup at the path, or the group's backup in a directory of backup --all.
func (s *dataSource) openBackup() (*persist.Backup, error) {
	file := s.Path
	if info, _ := os.Stat(file); info != nil && info.IsDir() {
		var err error
		if file, err = s.findBackup(); err != nil {
			return nil, err
		}
	}
	opened, err := rescue.OpenBackup(file, os.TempDir())
	if err != nil {
		return nil, err
	}
	if _, err := s.chooseGroup([]string{opened.Group}); err != nil {
		return nil, errors.Join(err, opened.Close())
	}
	return opened, nil
}

// findBackup returns the group's file in the directory at the path.
func (s *dataSource) findBackup() (string, error) {
	files, err := backup.FilesIn(s.Path)
	if err != nil {
		return "", fmt.Errorf("%w, and no store%s", err, offline.StoresBelow(s.Path))
	}
	group, err := s.chooseGroup(slices.Collect(maps.Keys(files)))
	if err != nil {
		return "", err
	}
	return files[group], backup.CheckRegular(files[group])
}

// ChooseGroup returns the group that --group names, or the only one, among those at the path.
func (s *dataSource) chooseGroup(groups []string) (string, error) {
	groups = slices.Compact(slices.Sorted(slices.Values(groups)))
	switch {
	case slices.Contains(groups, s.Group):
		return s.Group, nil
	case len(groups) == 0:
		return "", fmt.Errorf("%s has no group", s.Path)
	case s.Group != "":
		return "", fmt.Errorf("%s has no data of the group %q; it has: %s", s.Path, s.Group,
			print.FirstNames(groups))
	case len(groups) > 1:
		return "", fmt.Errorf("%w: %s has %d groups: %s", dial.ErrMissingGroup, s.Path, len(groups),
			print.FirstNames(groups))
	}
	return groups[0], nil
}
