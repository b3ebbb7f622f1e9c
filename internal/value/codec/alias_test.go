package codec

import (
	"encoding/json"
	"math/big"
	"testing"

	"example.com/raftactor/internal/value/codec/alias"
	"example.com/raftactor/internal/value/codec/compare"
)

type player struct{ Score int }

func TestEntriesThatShareAReferenceKeepIt(t *testing.T) {
	type seat struct {
		Player *player
		Marks  map[string]int
	}
	type state struct {
		ByName table[string, *big.Int]
		Seats  table[int, seat]
		Marks  map[string]int
		Other  table[int, *string]
	}
	count, ann, marks := big.NewInt(1), new(player), map[string]int{}
	s := &state{
		tableOf(map[string]*big.Int{"a": count, "b": count}),
		tableOf(map[int]seat{1: {ann, marks}, 2: {ann, nil}}), marks,
		tableOf(map[int]*string{1: new("a"), 2: new("a")}),
	}
	got := restored(t, s).(*state)
	names, seats := got.ByName.stored().all, got.Seats.stored().all
	if got.Marks["a"] = 1; names[0].value != names[1].value ||
		seats[0].value.Player != seats[1].value.Player || seats[0].value.Marks["a"] != 1 {
		t.Errorf("got %+v and %+v", names, seats)
	}

	m, err := capture(s, nil)
	must(t, err)
	if s.Seats.stored().frozen.Load() != 0 || s.Other.stored().frozen.Load() != 1 {
		t.Error("only the table without shared pointers may be frozen")
	}
	m.Release()
	sum := Hash(s, nil)
	if s.Seats.stored().frozen.Load() != 0 {
		t.Error("a command during the hash would split an entry")
	}
	s.ByName.set("b", big.NewInt(1))
	s.Seats.set(1, seat{new(player), map[string]int{}})
	if shared, err := sum(); err != nil || shared != hashOf(t, s) {
		t.Errorf("the hash depends on what is shared, or has the error %v", err)
	}
}

// A ticket only validates itself.
type ticket struct{ Holder *player }

func (t *ticket) UnmarshalJSON(data []byte) error {
	type plain ticket
	return json.Unmarshal(data, (*plain)(t))
}

func TestTypesWithExportedFieldsKeepSharedPointers(t *testing.T) {
	type member struct{ *Base }
	type state struct {
		Tickets table[int, ticket]
		Members []member
	}
	ann, base := new(player), &Base{ID: 1}
	got := restored(t, &state{
		tableOf(map[int]ticket{1: {ann}, 2: {ann}}), []member{{base}, {base}},
	}).(*state)
	if all := got.Tickets.stored().all; all[0].value != all[1].value ||
		got.Members[0] != got.Members[1] {
		t.Errorf("got %+v and %+v", all, got.Members)
	}
}

// A turn restores the pointer to one of its players, and a careless turn does not.
type (
	turn struct {
		players [2]player
		current *player
	}
	carelessTurn struct {
		Players [2]player
		Current *player
	}
)

func (t *turn) MarshalJSON() ([]byte, error) { return json.Marshal(t.players) }

func (t *turn) UnmarshalJSON(data []byte) error {
	t.current = &t.players[0]
	return json.Unmarshal(data, &t.players)
}

func (t *carelessTurn) UnmarshalJSON(data []byte) error {
	type plain carelessTurn
	return json.Unmarshal(data, (*plain)(t))
}

func TestAnAliasThatCannotBeKeptFailsWithItsPaths(t *testing.T) {
	type game struct {
		White   player
		Bench   []player
		Rows    table[int, []player]
		Turn    *player
		Score   *int
		Hidden  *boxed[[]*player]
		Turning *turn
		Sloppy  *carelessTurn
	}
	for want, alias := range map[string]func(*game){
		"game.Turn points to codec.game.White,":        func(g *game) { g.Turn = &g.White },
		"game.Score points to codec.game.White.Score,": func(g *game) { g.Score = &g.White.Score },
		"game.Turn points to codec.game.Bench[1],":     func(g *game) { g.Turn = &g.Bench[1] },
		"game.Turn points to codec.game.Rows[7][0],": func(g *game) {
			g.Turn = &g.Rows.stored().all[0].value[0]
		},
		"game.Hidden.content[0] is also in codec.game.Turn,": func(g *game) {
			g.Turn = new(player)
			g.Hidden = box([]*player{g.Turn})
		},
		"game.Hidden.content[0] points to codec.game.White,": func(g *game) {
			g.Hidden = box([]*player{&g.White})
		},
		".content[1] is in two places": func(g *game) {
			ann := new(player)
			g.Hidden = box([]*player{ann, ann})
		},
		"game.Turn points to codec.game.Turning.players[1],": func(g *game) {
			g.Turning = new(turn)
			g.Turning.current, g.Turn = &g.Turning.players[0], &g.Turning.players[1]
		},
		"a part such as codec.carelessTurn.Players[1]": func(g *game) {
			g.Sloppy = new(carelessTurn)
			g.Sloppy.Current = &g.Sloppy.Players[1]
		},
	} {
		g := &game{Bench: make([]player, 2), Rows: tableOf(map[int][]player{7: {{}}})}
		alias(g)
		_, err := write(Settings{}, g, OriginNew)
		wantError(t, err, want, "a restored state would have")
	}
}

var euro = &player{}

// A priced refers to an entry of a table outside the state.
type priced struct{ currency *player }

func (priced) MarshalText() ([]byte, error)  { return []byte("EUR"), nil }
func (p *priced) UnmarshalText([]byte) error { p.currency = euro; return nil }

func TestAliasesThatMethodsRestoreAreAccepted(t *testing.T) {
	var s struct {
		White  player
		Copy   *player
		Prices map[int]priced
		Turns  []*turn
		Family *family
	}
	s.Copy, s.Prices = new(s.White), map[int]priced{1: {euro}, 2: {euro}}
	s.Turns, s.Family = []*turn{{}, {}}, &family{}
	for _, t := range s.Turns {
		t.current = &t.players[0]
	}
	s.Family.change()
	restored(t, &s)
}

func TestPlainTypesNeedNoChecks(t *testing.T) {
	type state struct {
		Users  table[string, put]
		ByName map[string]*player
		Day    *big.Int
	}
	p, _, err := rootOf(new(state))
	if must(t, err); alias.MayAlias(p) || compare.MayChange(p) || mayMergeKeys(p) {
		t.Errorf("got %t, %t and %t, want no check", alias.MayAlias(p), compare.MayChange(p),
			mayMergeKeys(p))
	}
}
