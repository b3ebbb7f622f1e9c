package raftactor_test

import (
	"context"
	"database/sql"
	"encoding/json"
	"fmt"
	"log/slog"
	"math/big"
	"net"
	"net/netip"
	"net/url"
	"strings"
	"testing"
	"time"
	"uuid"

	"example.com/raftactor"
)

// These tests check the table "Supported types" in docs/reference/encoding.md.

func TestCommonTypesWorkInCommandsResultsAndStates(t *testing.T) {
	type common struct {
		ID      uuid.UUID
		ByID    map[uuid.UUID]bool
		Time    time.Time
		Wait    time.Duration
		Int     *big.Int
		Rat     *big.Rat
		Address netip.Addr
		Network netip.Prefix
		IP      net.IP
		Name    sql.NullString
		Count   sql.Null[int]
		Day     time.Weekday
		Level   slog.Level
		Raw     json.RawMessage
	}
	want := common{
		uuid.New(),
		map[uuid.UUID]bool{uuid.New(): true},
		time.Now().UTC(), time.Hour,
		new(big.Int).Lsh(big.NewInt(1), 100), big.NewRat(1, 3), netip.IPv6Loopback(),
		netip.MustParsePrefix("192.0.2.0/24"),
		net.IP{192, 0, 2, 1},
		sql.NullString{Valid: true},
		sql.Null[int]{V: 1, Valid: true},
		time.Friday, slog.LevelWarn, json.RawMessage(`[1]`),
	}
	v, err := raftactor.Open(newSystem(), "common", raftactor.Options{},
		func(s *common, c common) (common, error) { *s = c; return c, nil })
	check(err)
	defer v.Close(context.Background())
	result, err := v.Propose(t.Context(), want)
	check(err)
	snapshot, err := raftactor.MarshalState(&result)
	check(err)
	var got common
	if check(raftactor.UnmarshalState(snapshot, &got)); fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func errorOfState[T any]() error {
	_, err := raftactor.MarshalState(new(struct{ Field T }))
	return err
}

func TestCommonTypesThatCannotBeRestoredAreRejected(t *testing.T) {
	for name, err := range map[string]error{
		"URL": errorOfState[*url.URL](), "zone": errorOfState[*time.Location](),
		"error": errorOfState[error](), "document": errorOfState[map[string]any](),
	} {
		if err == nil || !strings.Contains(err.Error(), "Field") {
			t.Errorf("%s: got %v, want an error that names the field", name, err)
		}
	}
}
