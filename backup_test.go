package raftactor_test

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/persist"
)

type ledger struct {
	Balances raftactor.Map[string, float64]
	Changed  time.Time
}

type deposit struct {
	raftactor.Meta
	Account string
}

// arrayCodec writes bytes that the default encoding cannot read.
type arrayCodec struct{}

func (arrayCodec) Marshal(v any) ([]byte, error) { return json.Marshal([]any{v}) }

func (arrayCodec) Unmarshal(data []byte, v any) error { return json.Unmarshal(data, &[]any{v}) }

// backUpLedger returns the file of a backup, in which ann has a balance.
func backUpLedger(t *testing.T, o raftactor.Options, balance float64) string {
	ctx, file := t.Context(), filepath.Join(t.TempDir(), "backup")
	system := newSystem()
	v, err := raftactor.Open(system, "bank", o, func(l *ledger, d deposit) (bool, error) {
		l.Balances.Set(d.Account, balance)
		l.Changed = d.Time
		return true, nil
	})
	check(err)
	defer v.Close(context.Background())
	_, err = v.Propose(ctx, deposit{Account: "ann"})
	check(err)
	client := raft.NewClient(system, v.PID())
	defer client.Close()
	meta, state, err := client.OpenSnapshot(ctx, v.PID())
	check(err)
	w, err := os.Create(file)
	check(err)
	check(errors.Join(persist.WriteBackup(w, "bank", meta, state), w.Close()))
	return file
}

func TestReadBackupReturnsTheStateAndItsMoment(t *testing.T) {
	for balance, o := range map[float64]raftactor.Options{
		math.Inf(1): {Version: 3}, 5: {Version: 3, Codec: arrayCodec{}},
	} {
		state, meta, err := raftactor.ReadBackup[ledger](backUpLedger(t, o, balance), o)
		if err != nil {
			t.Fatal(err)
		}
		got, _ := state.Balances.Get("ann")
		if got != balance || meta.Index == 0 || meta.Version != 3 ||
			!meta.Time.Equal(state.Changed) {
			t.Errorf("got %v and %+v, want the balance %v", state, meta, balance)
		}
	}
}

func TestReadBackupReturnsNoPartOfAState(t *testing.T) {
	var none raftactor.Options
	file := backUpLedger(t, none, 5)
	_, _, err := raftactor.ReadBackup[struct{ Changed time.Time }](file, none)
	if err == nil || !strings.Contains(err.Error(), "Balances") {
		t.Errorf("got %v, want the name of the missing field", err)
	}
	_, _, err = raftactor.ReadBackup[struct{ Balances io.Reader }](file, none)
	if err == nil || !strings.Contains(err.Error(), "interface") {
		t.Errorf("got %v for a type that cannot be a state", err)
	}
	_, _, err = raftactor.ReadBackup[ledger](
		backUpLedger(t, raftactor.Options{Codec: arrayCodec{}}, 5), none)
	if err == nil || !strings.Contains(err.Error(), `the Codec of the group "bank"`) {
		t.Errorf("got %v without the Codec", err)
	}
	_, _, err = raftactor.ReadBackup[ledger](filepath.Dir(file), none)
	if err == nil || !strings.Contains(err.Error(), "GROUP.backup") {
		t.Errorf("got %v for a directory", err)
	}
	check(os.Truncate(file, 150))
	if _, _, err = raftactor.ReadBackup[ledger](file, none); !errors.Is(err, persist.ErrDamaged) {
		t.Errorf("got %v, want ErrDamaged", err)
	}
}
