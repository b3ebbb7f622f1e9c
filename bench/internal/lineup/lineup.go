package lineup

import (
	"fmt"
	"slices"
	"strings"

	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/contender/dragonboat"
	"example.com/raftactor/bench/internal/contender/etcd"
	"example.com/raftactor/bench/internal/contender/floor"
	"example.com/raftactor/bench/internal/contender/hashicorp"
	"example.com/raftactor/bench/internal/contender/kv"
	"example.com/raftactor/bench/internal/contender/ours"
	"example.com/raftactor/bench/internal/contender/probe"
)

// All returns all contenders, in the order of the table. The floors come first.
func All() []contender.Contender {
	return slices.Concat(
		[]contender.Contender{floor.Mem, floor.WAL, ours.Echo, floor.Null},
		ours.Contenders(),
		etcd.Contenders(),
		[]contender.Contender{ours.Deadline}, etcd.Deadlines(),
		hashicorp.Contenders(),
		dragonboat.Contenders(),
		[]contender.Contender{hashicorp.JSON, dragonboat.JSON, dragonboat.Follower},
		probe.States(),
		probe.Distances(),
		[]contender.Contender{kv.Example, kv.Etcd},
	)
}

// Named finds a contender by name.
func Named(name string) (contender.Contender, error) {
	for _, c := range All() {
		if c.Name == name {
			return c, nil
		}
	}
	return contender.Contender{}, fmt.Errorf("there is no contender %q; there are %s",
		name, strings.Join(Names(), ", "))
}

// Names returns the names of all contenders, in the order of the table.
func Names() (names []string) {
	for _, c := range All() {
		names = append(names, c.Name)
	}
	return names
}
