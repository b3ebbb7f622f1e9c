package codec

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strings"
)

// A sortKey stands for the text of a key while a map is sorted.
type sortKey struct {
	// start contains eight bytes of the text, after those that all texts have in common. Most
	// comparisons then need no access to the text, which would miss the processor's cache.
	start uint64
	index int
}

// orderOf returns the indices of texts in ascending order. breakTie compares the keys of two equal
// texts, by their indices.
func orderOf(texts []keyText, breakTie func(a, b int) int) []sortKey {
	common := texts[0].text
	for _, t := range texts {
		for !strings.HasPrefix(t.text, common) {
			common = common[:min(len(common)-1, len(t.text))]
		}
	}
	order := make([]sortKey, len(texts))
	for i, t := range texts {
		var start [8]byte
		copy(start[:], t.text[len(common):])
		order[i] = sortKey{binary.BigEndian.Uint64(start[:]), i}
	}
	slices.SortFunc(order, func(a, b sortKey) int {
		if a.start != b.start {
			return cmp.Compare(a.start, b.start)
		}
		if order := strings.Compare(texts[a.index].text, texts[b.index].text); order != 0 {
			return order
		}
		return breakTie(a.index, b.index)
	})
	return order
}
