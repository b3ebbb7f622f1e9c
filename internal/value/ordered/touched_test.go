package ordered

import (
	"bytes"
	"reflect"
	"testing"

	"example.com/raftactor/internal/value/codec"
	"example.com/raftactor/internal/value/codec/schema"
)

type accounts struct {
	schema.Slot[Tree[int, *account], *Tree[int, *account]]
}

type account struct {
	Balance int
	Tags    map[string]int
}

type bank struct {
	Accounts accounts
	Tags     map[string]int
	Balance  *int
}

func (b *bank) tree() *Tree[int, *account] { return *schema.In(&b.Accounts.Slot) }

func (b *bank) account(key int) *account {
	a, _ := b.tree().Get(key)
	return a
}

func (b *bank) sharesTagsWith(key int) bool {
	tags := reflect.ValueOf(b.Tags).UnsafePointer()
	return tags != nil && tags == reflect.ValueOf(b.account(key).Tags).UnsafePointer()
}

func newBank(size int) *bank {
	b := new(bank)
	*schema.In(&b.Accounts.Slot) = new(Tree[int, *account])
	for key := range size {
		b.tree().Set(key, &account{Tags: map[string]int{"a": 1}})
	}
	return b
}

// restoredCopy takes a snapshot as a member does, and restores it.
func (b *bank) restoredCopy() (*bank, error) {
	image, err := codec.Settings{}.Capture(b, codec.OriginNew, func(schema.Collection) {})
	if err != nil {
		return nil, err
	}
	defer image.Release()
	var data bytes.Buffer
	if _, err := image.WriteTo(&data); err != nil {
		return nil, err
	}
	restored := new(bank)
	_, err = codec.Settings{}.Decode(&data, restored, false)
	return restored, err
}

func TestASnapshotScansOnlyTheEntriesThatWereTouchedSinceTheLastOne(t *testing.T) {
	b := newBank(100)
	if _, err := b.restoredCopy(); err != nil {
		t.Fatal(err)
	}
	b.account(7).Balance++
	b.tree().Set(200, new(account))
	var keys []int
	b.tree().Touched(func(key, _ reflect.Value) bool {
		keys = append(keys, int(key.Int()))
		return true
	})
	if !reflect.DeepEqual(keys, []int{7, 200}) {
		t.Errorf("got the keys %v, want 7 and 200", keys)
	}
}

func TestSharingThatBeginsAfterASnapshotIsKeptByAllLaterOnes(t *testing.T) {
	for name, c := range map[string]struct {
		share    func(*bank)
		isShared func(*bank) bool
	}{
		"two keys": {
			func(b *bank) { b.tree().Set(2, b.account(1)) },
			func(b *bank) bool { return b.account(1) == b.account(2) },
		},
		"a field": {
			func(b *bank) { b.Tags = b.account(1).Tags },
			func(b *bank) bool { return b.sharesTagsWith(1) },
		},
		"in a loop": {
			func(b *bank) {
				b.tree().Ascend(nil, func(_ int, a *account) bool { b.Tags = a.Tags; return false })
			},
			func(b *bank) bool { return b.sharesTagsWith(0) },
		},
	} {
		b := newBank(100)
		for round := range 3 {
			if round == 1 {
				c.share(b)
			}
			if _, err := codec.Hash(b, func(schema.Collection) {})(); err != nil {
				t.Fatal(err)
			}
			if got, err := b.restoredCopy(); err != nil || c.isShared(got) != (round > 0) {
				t.Errorf("%s: snapshot %d has the wrong sharing, or the error %v", name, round, err)
			}
		}
	}
}

func TestAPointerIntoAnEntryFailsEachLaterSnapshot(t *testing.T) {
	b := newBank(100)
	if _, err := b.restoredCopy(); err != nil {
		t.Fatal(err)
	}
	b.Balance = &b.account(1).Balance
	for round := range 2 {
		if _, err := codec.Hash(b, func(schema.Collection) {})(); err != nil {
			t.Fatal(err)
		}
		if _, err := b.restoredCopy(); err == nil {
			t.Errorf("snapshot %d has succeeded", round)
		}
	}
}

// BenchmarkPause measures how long commands wait for a snapshot of 1,000,000 entries, each with a
// pointer and a map.
func BenchmarkPause(b *testing.B) {
	state := newBank(1_000_000)
	for name, touched := range map[string]int{"all": 1_000_000, "10000": 10_000} {
		b.Run("touched="+name, func(b *testing.B) {
			for b.Loop() {
				b.StopTimer()
				for key := range touched {
					state.account(key*(1_000_000/touched)).Balance++
				}
				b.StartTimer()
				image, err := codec.Settings{}.Capture(state, codec.OriginNew, func(schema.Collection) {})
				if err != nil {
					b.Fatal(err)
				}
				image.Release()
			}
		})
	}
}
