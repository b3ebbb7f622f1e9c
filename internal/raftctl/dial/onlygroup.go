package dial

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"example.com/raftactor/internal/platform/retry"
	"example.com/raftactor/internal/raftctl/print"
)

// ErrMissingGroup reports that --group is needed because several groups run. It counts as a usage
// error, although it is found only after the processes have listed their groups.
var ErrMissingGroup = errors.New("missing --group")

// An ObservedGroup contains the flags of a read-only command for one running group. Only read-only
// commands may infer their group: with a mistyped address, a change would hit whichever group runs
// there.
type ObservedGroup struct {
	Connection `embed:""`
	Group      string `placeholder:"G" help:"Name of the group. Default: the only one."`
}

// An ObservedSelection has the flags of a command that changes nothing in one group, or in all.
type ObservedSelection struct {
	Group string `xor:"groups" placeholder:"G" help:"Name of the group. Default: the only one."`
	All   bool   `xor:"groups" help:"All open groups, instead of --group."`
}

// Use calls a function with a client of the group.
func (c ObservedGroup) Use(do func(*GroupClient) error) error {
	return c.Connect(func(p *Processes) (err error) {
		if c.Group == "" {
			if c.Group, err = p.OnlyGroup(); err != nil {
				return err
			}
		}
		client, release := p.Client(c.Group, p.At)
		defer release()
		return do(client)
	})
}

// OnlyGroup returns the name of the only group in the processes of --at that answer.
func (p *Processes) OnlyGroup() (string, error) {
	found, err := p.GroupsAt(p.At)
	if err != nil {
		return "", err
	}
	names, at := slices.Sorted(maps.Keys(found)), strings.Join(p.At, ", ")
	switch len(names) {
	case 0:
		return "", fmt.Errorf("no group runs at %s", at)
	case 1:
		return names[0], nil
	}
	return "", fmt.Errorf("%w: the processes at %s have %d groups: %s", ErrMissingGroup, at,
		len(names), print.FirstNames(names))
}

// AwaitOnlyGroup is OnlyGroup for processes that may still be starting. It retries for up to
// --timeout.
func (p *Processes) AwaitOnlyGroup(out *print.Printer) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), p.Timeout)
	defer cancel()
	noteReason := out.WaitNotes()
	for {
		name, err := p.Fresh().OnlyGroup()
		if err == nil || errors.Is(err, ErrMissingGroup) || retry.Sleep(ctx, WaitPause) != nil {
			return name, err
		}
		noteReason(err)
	}
}
