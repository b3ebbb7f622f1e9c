package ordered

import (
	"errors"
	"io"
	"maps"
	"reflect"
	"runtime"
	"slices"
	"testing"
	"weak"

	"pgregory.net/rapid"

	"example.com/raftactor/internal/value/codec"
	"example.com/raftactor/internal/value/codec/clone"
	"example.com/raftactor/internal/value/codec/schema"
)

func contents(c schema.Collection) map[int]int {
	all := map[int]int{}
	c.Entries(func(key, value reflect.Value) bool {
		all[int(key.Int())] = int(value.Elem().Int())
		return true
	})
	return all
}

// A tree behaves as a Go map, and no write reaches a view, not even one through a pointer.
func TestViewsNeverChange(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		type view struct {
			frozen  schema.Collection
			release func()
			want    map[int]int
		}
		var views []view
		tree, model, keys := new(Tree[int, *int]), map[int]int{}, rapid.IntRange(0, 200)
		tree.Attach(&Access{IsWriting: true})
		t.Repeat(map[string]func(*rapid.T){
			"set": func(t *rapid.T) {
				for _, key := range rapid.SliceOfN(keys, 1, 100).Draw(t, "keys") {
					tree.Set(key, new(key))
					model[key] = key
				}
			},
			"change in place": func(t *rapid.T) {
				key := keys.Draw(t, "key")
				if first, ok := tree.Get(key); ok {
					second, _ := tree.Get(key)
					*first++
					*second++
					model[key] += 2
				}
			},
			"change in a loop": func(t *rapid.T) {
				from, visited := keys.Draw(t, "from"), []int{}
				want := slices.DeleteFunc(slices.Sorted(maps.Keys(model)), func(k int) bool { return k < from })
				tree.Ascend(&from, func(key int, value *int) bool {
					visited = append(visited, key)
					*value++
					if model[key]++; key%3 == 0 {
						tree.Delete(key)
						delete(model, key)
					}
					return true
				})
				if !slices.Equal(visited, want) {
					t.Fatalf("got the keys %v, want %v", visited, want)
				}
			},
			"change in a backward loop": func(t *rapid.T) {
				from, visited := rapid.Ptr(keys, true).Draw(t, "from"), []int{}
				isAbove := func(k int) bool { return from != nil && k > *from }
				want := slices.DeleteFunc(slices.Sorted(maps.Keys(model)), isAbove)
				slices.Reverse(want)
				tree.Descend(from, func(key int, value *int) bool {
					visited = append(visited, key)
					*value++
					if model[key]++; key%3 == 0 {
						tree.Delete(key)
						delete(model, key)
					}
					return true
				})
				if !slices.Equal(visited, want) {
					t.Fatalf("got the keys %v, want %v", visited, want)
				}
			},
			"freeze": func(*rapid.T) {
				frozen, release := tree.Freeze(nil)
				views = append(views, view{frozen, release, maps.Clone(model)})
			},
			"clone": func(*rapid.T) {
				var holder struct{ intSlot }
				*schema.In(&holder.intSlot) = tree
				clone := clone.Of(holder)
				views = append(views, view{*schema.In(&clone.intSlot), func() {}, maps.Clone(model)})
			},
			"release": func(*rapid.T) {
				if len(views) > 0 {
					views[0].release()
					views = views[1:]
				}
			},
			"": func(t *rapid.T) {
				for _, v := range append(views, view{frozen: tree, want: model}) {
					if got := contents(v.frozen); !maps.Equal(got, v.want) || v.frozen.IsEmpty() != (len(got) == 0) {
						t.Fatalf("got %v, want %v", got, v.want)
					}
				}
			},
		})
	})
}

func TestReadersDoNotWriteToAFrozenTree(t *testing.T) {
	tree, value := new(Tree[int, *int]), new(1)
	tree.Attach(new(Access))
	tree.Set(1, value)
	_, release := tree.Freeze(nil)
	defer release()
	if got, _ := tree.Get(1); got != value {
		t.Error("a reader has got a copy")
	}
}

type (
	intSlot   = schema.Slot[Tree[int, *int], *Tree[int, *int]]
	table     struct{ intSlot }
	tableSlot = schema.Slot[Tree[int, table], *Tree[int, table]]
)

// A view that saves its entries gets each before a writer does, and the writer keeps the original.
func TestViewsSaveTheValuesThatAWriterTakes(t *testing.T) {
	tree, first, second := new(Tree[int, *int]), new(1), new(2)
	var saved []int
	save := func(_, value reflect.Value) { saved = append(saved, int(value.Elem().Int())) }
	tree.Set(0, first)
	_, release := tree.Freeze(save)
	tree.Set(0, second)
	tree.Set(1, new(3))
	_, releaseLater := tree.Freeze(save)
	defer releaseLater()
	tree.Get(0)
	got, _ := tree.Get(0)
	release()
	tree.Get(1)
	if want := []int{1, 2, 3}; got != second || !slices.Equal(saved, want) {
		t.Errorf("the views have saved %v, want %v, or the writer has got a copy", saved, want)
	}
}

// A tree keeps the watchers of its state when a command moves it into another one.
func TestAViewDoesNotTouchTheWatchersOfATreeWithinIt(t *testing.T) {
	var inner table
	var outer struct{ tableSlot }
	access, reader := new(Access), newReader()
	*schema.In(&inner.intSlot), *schema.In(&outer.tableSlot) = new(Tree[int, *int]),
		new(Tree[int, table])
	(*schema.In(&inner.intSlot)).Set(1, new(1))
	(*schema.In(&inner.intSlot)).Attach(access)
	(*schema.In(&outer.tableSlot)).Set(1, inner)
	image, err := codec.Settings{}.Capture(&outer, codec.OriginNew, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer image.Release()
	sum := codec.Hash(&outer, nil)
	access.Track(reader, func() { // a watcher is reading something else meanwhile
		_, errWrite := image.WriteTo(io.Discard)
		_, errHash := sum()
		err = errors.Join(errWrite, errHash, image.Verify(io.Discard))
	})
	if err != nil || len(reader.spans) > 0 {
		t.Errorf("got %v, and the watcher depends on %d spans, want none", err, len(reader.spans))
	}
	access.Track(reader, func() { _, err = codec.Default{}.Marshal(&inner) })
	if err != nil || len(reader.spans) == 0 {
		t.Errorf("got %v, or the watcher does not depend on the tree in its answer", err)
	}
}

func TestFormerValuesAreFreed(t *testing.T) {
	const count = 5000
	type payload = [64]byte
	ascending := func(n int) int { return n }
	overwrite := func(tree *Tree[int, *payload], key int) { tree.Set(key, nil) }
	for name, c := range map[string]struct {
		keyOf func(n int) int
		// lag is the number of insertions between that of a value and its end.
		lag int
		end func(*Tree[int, *payload], int)
	}{
		"ascending":  {ascending, count, overwrite},
		"descending": {func(n int) int { return -n }, count, overwrite},
		"scattered":  {func(n int) int { return n * 7919 % count }, count, overwrite},
		"soon after": {ascending, 100, overwrite},
		"deleted":    {ascending, count, (*Tree[int, *payload]).Delete},
	} {
		tree, values := new(Tree[int, *payload]), []weak.Pointer[payload](nil)
		for n := range count + c.lag {
			if n < count {
				value := new(payload)
				tree.Set(c.keyOf(n), value)
				values = append(values, weak.Make(value))
			}
			if ended := n - c.lag; ended >= 0 && ended%2 == 0 {
				c.end(tree, c.keyOf(ended))
			}
		}
		runtime.GC()
		isFreed := func(v weak.Pointer[payload]) bool { return v.Value() == nil }
		if got := len(slices.DeleteFunc(values, isFreed)); got != count/2 {
			t.Errorf("%s: got %d values in memory, want %d", name, got, count/2)
		}
		runtime.KeepAlive(tree)
	}
}
