package raftctl

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"example.com/raftactor/internal/platform/retry"
)

// errMissingGroup reports that --group is needed because several groups run. It counts as a usage
// error, although it is found only after the processes have listed their groups.
var errMissingGroup = errors.New("missing --group")

// An observedGroup contains the flags of a read-only command for one running group. Only read-only
// commands may infer their group: with a mistyped address, a change would hit whichever group runs
// there.
type observedGroup struct {
	connection `embed:""`
	Group      string `placeholder:"G" help:"Name of the group. Default: the only one."`
}

// An observedSelection has the flags of a command that changes nothing in one group, or in all.
type observedSelection struct {
	Group string `xor:"groups" placeholder:"G" help:"Name of the group. Default: the only one."`
	All   bool   `xor:"groups" help:"All open groups, instead of --group."`
}

// use calls a function with a client of the group.
func (c observedGroup) use(do func(*groupClient) error) error {
	return c.connect(func(p *processes) (err error) {
		if c.Group == "" {
			if c.Group, err = p.onlyGroup(); err != nil {
				return err
			}
		}
		client, release := p.client(c.Group, p.At)
		defer release()
		return do(client)
	})
}

// onlyGroup returns the name of the only group in the processes of --at that answer.
func (p *processes) onlyGroup() (string, error) {
	found, err := p.groupsAt(p.At)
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
	return "", fmt.Errorf("%w: the processes at %s have %d groups: %s", errMissingGroup, at,
		len(names), firstNames(names))
}

// awaitOnlyGroup is onlyGroup for processes that may still be starting. It retries for up to
// --timeout.
func (p *processes) awaitOnlyGroup(out *printer) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), p.Timeout)
	defer cancel()
	noteReason := out.waitNotes()
	for {
		name, err := newProcesses(p.connection, p.system).onlyGroup() // asks all processes again
		if err == nil || errors.Is(err, errMissingGroup) || retry.Sleep(ctx, waitPause) != nil {
			return name, err
		}
		noteReason(err)
	}
}
