package memory

import "testing"

func TestEachOpeningHasAHigherStart(t *testing.T) {
	store, last := NewStore(), uint32(0)
	for range 3 {
		storage, err := store.Open("g", 1)
		if err != nil {
			t.Fatal(err)
		}
		if now := storage.Log().Start().Number(); now != last+1 {
			t.Errorf("start %d after %d", now, last)
		}
		last = storage.Log().Start().Number()
		if err := storage.Close(); err != nil {
			t.Fatal(err)
		}
	}
}
