package raftcluster

import (
	"errors"
	"testing"
)

func TestAFenceRejectsLowerTokens(t *testing.T) {
	var f Fence
	if err := errors.Join(f.Admit(5), f.Admit(5), f.Admit(7)); err != nil {
		t.Fatal(err)
	}
	if err := f.Admit(5); !errors.Is(err, ErrStale) || f != 7 {
		t.Errorf("got %v and the fence %d, want ErrStale and 7", err, f)
	}
	if err := new(Fence).Admit(0); err == nil {
		t.Error("the token zero was admitted")
	}
}
