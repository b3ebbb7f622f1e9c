package session

import (
	"bytes"
	"math"
	"testing"
)

func TestADraftHasTheEncodingOfItsCommand(t *testing.T) {
	command := []byte("command")
	small, large := CommandID{1, 2, 1}, CommandID{math.MaxUint64, math.MaxUint64, 1}
	for id, want := range map[CommandID][]byte{
		{Sequence: 7}: EncodeCommand(command),
		small:         EncodeSessionCommand(small, command),
		large:         EncodeSessionCommand(large, command),
	} {
		if got := NewDraft(command).Encode(id); !bytes.Equal(got, want) {
			t.Errorf("%+v: got %x, want %x", id, got, want)
		}
	}
}
