package rescue

import (
	"maps"
	"slices"

	"example.com/raftactor/node"
	"example.com/raftactor/persist"
)

// Recover makes each survivor the only member of a new group. It opens each store once. It calls
// progress after each survivor, possibly from several goroutines.
func Recover(newest []Survivor, progress func()) error {
	return inTheirStores(newest, func(s *persist.Store, v Survivor) error {
		defer progress()
		return changeMember(s, v.Group, v.ID, func(m node.Storage) error {
			return recoverLog(m.Log(), v.ID)
		})
	})
}

// inTheirStores calls f for each survivor, with its open store.
func inTheirStores(survivors []Survivor, f func(*persist.Store, Survivor) error) error {
	byDir := map[string][]Survivor{}
	for _, v := range survivors {
		byDir[v.Dir] = append(byDir[v.Dir], v)
	}
	for _, dir := range slices.Sorted(maps.Keys(byDir)) {
		err := WithStore(dir, func(s *persist.Store) error {
			return each(byDir[dir], func(v Survivor) error { return f(s, v) })
		})
		if err != nil {
			return err
		}
	}
	return nil
}
