package session

import (
	"testing"

	"example.com/raftactor/internal/contract/keeper"
)

func TestTheHeaderOfAnImportIsThatOfAnEmptyTable(t *testing.T) {
	if got := string(EncodeHeader(new(Table))); got != keeper.EmptySessions {
		t.Errorf("got %q, want %q", got, keeper.EmptySessions)
	}
}
