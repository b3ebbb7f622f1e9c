package ordered

import (
	"testing"

	"pgregory.net/rapid"
)

func newReader() *Reader { return &Reader{Changed: make(chan struct{}, 1)} }

func isNotified(r *Reader) bool {
	select {
	case <-r.Changed:
		return true
	default:
		return false
	}
}

func TestAWriteNotifiesExactlyTheReadersOfItsKey(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		tree, access, keys := new(Tree[int, int]), new(Access), rapid.IntRange(0, 50)
		tree.Attach(access)
		for key := range 51 {
			tree.Set(key, 0)
		}
		var readers [20]*Reader
		var read [20][2]int // the first and the last key
		for i := range readers {
			readers[i], read[i] = newReader(), [2]int{0, -1}
		}
		reader := rapid.IntRange(0, len(readers)-1)
		t.Repeat(map[string]func(*rapid.T){
			"get": func(t *rapid.T) {
				i, key := reader.Draw(t, "reader"), keys.Draw(t, "key")
				access.Track(readers[i], func() { tree.Get(key) })
				read[i] = [2]int{key, key}
			},
			"ascend": func(t *rapid.T) {
				i, from := reader.Draw(t, "reader"), keys.Draw(t, "from")
				to := from + keys.Draw(t, "length")
				access.Track(readers[i], func() {
					tree.Ascend(&from, func(key, _ int) bool { return key < to })
				})
				read[i] = [2]int{from, to}
			},
			"descend": func(t *rapid.T) {
				i, from := reader.Draw(t, "reader"), keys.Draw(t, "from")
				to := from - keys.Draw(t, "length")
				access.Track(readers[i], func() {
					tree.Descend(&from, func(key, _ int) bool { return key > to })
				})
				read[i] = [2]int{to, from}
			},
			"count": func(t *rapid.T) {
				i := reader.Draw(t, "reader")
				access.Track(readers[i], func() { tree.Len() })
				read[i] = [2]int{0, 50}
			},
			"reset": func(t *rapid.T) {
				i := reader.Draw(t, "reader")
				readers[i].Reset()
				read[i] = [2]int{0, -1}
			},
			"write": func(t *rapid.T) {
				key := keys.Draw(t, "key")
				tree.Set(key, 1)
				for i, r := range readers {
					if got, want := isNotified(r), read[i][0] <= key && key <= read[i][1]; got != want {
						t.Fatalf("the reader of %v and key %d: got %v, want %v", read[i], key, got, want)
					}
				}
			},
		})
	})
}

func TestAReaderOfManyKeysHasLimitedMemory(t *testing.T) {
	tree, access, r := new(Tree[int, int]), new(Access), newReader()
	tree.Attach(access)
	access.Track(r, func() {
		for key := range 10_000 {
			tree.Get(key)
		}
	})
	if tree.Set(9_999, 1); !isNotified(r) || len(r.spans) > spansMax+1 {
		t.Errorf("got %d spans, or no notification", len(r.spans))
	}
}
