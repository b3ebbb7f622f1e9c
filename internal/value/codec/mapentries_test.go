package codec

import (
	"cmp"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func TestKeysAreOrderedByTheirWholeTexts(t *testing.T) {
	text := rapid.StringOfN(rapid.SampledFrom([]rune("\x00aÿ")), 0, 12, -1)
	rapid.Check(t, func(t *rapid.T) {
		prefix := text.Draw(t, "prefix")
		var texts []keyText
		var want, got []int
		for i, rest := range rapid.SliceOfN(text, 1, 20).Draw(t, "texts") {
			texts, want = append(texts, keyText{text: prefix + rest}), append(want, i)
		}
		slices.SortStableFunc(want, func(a, b int) int {
			return cmp.Compare(texts[a].text, texts[b].text)
		})
		for _, k := range orderOf(texts, cmp.Compare) {
			got = append(got, k.index)
		}
		if !slices.Equal(got, want) {
			t.Fatalf("got %v, want %v", got, want)
		}
	})
}
