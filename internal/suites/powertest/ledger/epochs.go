package ledger

import (
	"cmp"
	"math/rand/v2"
	"slices"
)

// ChooseEpochs returns the epochs for count cuts, from first to last. It repeats an epoch only if
// there are too few.
//
// The result begins with the last epoch, in which all promises count. Most epochs only append a
// command, so it prefers the others, which create, rename and delete files.
func ChooseEpochs(random *rand.Rand, count, first, last int, promises []Promise) []int {
	appends := map[int]bool{}
	for _, p := range promises {
		appends[p.Epoch] = appends[p.Epoch] || len(p.Facts.Commands) > 0
	}
	epochs, rank := []int{last}, map[int]float64{last: -1}
	for epoch := first; epoch < last; epoch++ {
		epochs, rank[epoch] = append(epochs, epoch), random.Float64()
		if appends[epoch] {
			rank[epoch] *= 3
		}
	}
	slices.SortFunc(epochs, func(a, b int) int { return cmp.Compare(rank[a], rank[b]) })
	return slices.Repeat(epochs, count/len(epochs)+1)[:count]
}
