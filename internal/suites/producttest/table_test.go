package producttest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"example.com/raftactor"
)

// A table is a state with a Map and a plain field.
type table struct {
	Rows  raftactor.Map[string, string]
	Title string
}

// An edit sets a row, or the title if Key is empty. Repeat makes the value that much longer.
type edit struct {
	Key, Value string
	Repeat     int
}

type tableValue = raftactor.Value[table, edit, int]

func applyEdit(t *table, e edit) (rows int, err error) {
	switch value := strings.Repeat(e.Value, max(e.Repeat, 1)); {
	case e.Key == "":
		t.Title = value
	case value == "":
		t.Rows.Delete(e.Key)
	default:
		t.Rows.Set(e.Key, value)
	}
	return t.Rows.Len(), nil
}

var errNoRow = errors.New("no such row")

var (
	rowQuery = raftactor.NewQuery("row", func(t *table, key string) (string, error) {
		if value, ok := t.Rows.Get(key); ok {
			return value, nil
		}
		return "", fmt.Errorf("%w %q", errNoRow, key)
	})
	prefixQuery = raftactor.NewQuery("prefix", func(t *table, prefix string) (keys []string, _ error) {
		for key := range t.Rows.From(prefix) {
			if !strings.HasPrefix(key, prefix) {
				break
			}
			keys = append(keys, key)
		}
		return keys, nil
	})
	titleQuery = raftactor.NewQuery("title", func(t *table, _ struct{}) (string, error) {
		return t.Title, nil
	})
)

// openValue opens a value in a system of its own, until the end of the test.
func openValue[S, C, R any](
	t *testing.T, o raftactor.Options, apply func(*S, C) (R, error),
) *raftactor.Value[S, C, R] {
	t.Helper()
	v, err := raftactor.Open(newSystem(t), "value", o, apply)
	must(t, err)
	t.Cleanup(func() { v.Close(context.Background()) })
	return v
}

// connectValue connects to a value of openValue, until the end of the test.
func connectValue[S, C, R any](
	t *testing.T, addresses string, version uint32, apply func(*S, C) (R, error),
) *raftactor.Value[S, C, R] {
	t.Helper()
	o := raftactor.Options{Insecure: true, Version: version}
	v, err := raftactor.Connect(newSystem(t), "value", addresses, o, apply)
	must(t, err)
	t.Cleanup(func() { v.Close(context.Background()) })
	return v
}

// reachable returns the options of a lone founder in memory that has an address.
func reachable(t testing.TB) raftactor.Options {
	at := freeAddress(t)
	return raftactor.Options{Address: at, Founders: "1=" + at, Insecure: true, InMemory: true}
}

// withMemberAndClient runs a test on a table of each kind.
func withMemberAndClient(t *testing.T, test func(*testing.T, *tableValue)) {
	t.Run("member", func(t *testing.T) {
		simulate(t, func(t *testing.T) { test(t, openValue(t, raftactor.Options{}, applyEdit)) })
	})
	t.Run("client", func(t *testing.T) {
		simulate(t, func(t *testing.T) {
			o := reachable(t)
			openValue(t, o, applyEdit)
			test(t, connectValue(t, o.Address, 0, applyEdit))
		})
	})
}

func propose[S, C, R any](t *testing.T, v *raftactor.Value[S, C, R], commands ...C) (last R) {
	t.Helper()
	for _, c := range commands {
		var err error
		last, err = v.Propose(t.Context(), c)
		must(t, err)
	}
	return last
}

func expectError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
}
