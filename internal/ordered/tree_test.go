package ordered

import (
	"maps"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"example.com/raftactor/internal/codec"
)

func contents(c codec.Collection) map[int]int {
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
			frozen  codec.Collection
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
			"freeze": func(*rapid.T) {
				frozen, release := tree.Freeze()
				views = append(views, view{frozen, release, maps.Clone(model)})
			},
			"clone": func(*rapid.T) {
				var holder struct{ intSlot }
				*codec.In(&holder.intSlot) = tree
				clone := codec.Clone(holder)
				views = append(views, view{*codec.In(&clone.intSlot), func() {}, maps.Clone(model)})
			},
			"release": func(*rapid.T) {
				if len(views) > 0 {
					views[0].release()
					views = views[1:]
				}
			},
			"": func(t *rapid.T) {
				for _, v := range append(views, view{frozen: tree, want: model}) {
					if got := contents(v.frozen); !maps.Equal(got, v.want) || v.frozen.Len() != len(got) {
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
	_, release := tree.Freeze()
	defer release()
	if got, _ := tree.Get(1); got != value {
		t.Error("a reader has got a copy")
	}
}

// A copier has the method that package btree calls when it copies a node.
type copier struct{}

func (*copier) Copy() *copier { panic("called") }

func TestMethodsOfValuesAreNotCalled(t *testing.T) {
	tree := new(Tree[int, *copier])
	tree.Set(1, nil)
	frozen, release := tree.Freeze()
	defer release()
	if tree.Set(2, nil); frozen.Len() != 1 {
		t.Errorf("got %d keys, want 1", frozen.Len())
	}
}

type intSlot = codec.Slot[Tree[int, *int], *Tree[int, *int]]
