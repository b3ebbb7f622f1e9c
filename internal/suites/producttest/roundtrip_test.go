package producttest

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"testing"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

// A drawnState has a place for each way in which an encoding can change a state.
type drawnState struct {
	One    drawnPart
	List   []drawnPart
	ByName map[string]*drawnPart
	ByID   raftactor.Map[int, drawnPart]
	Cells  raftactor.Map[int, *drawnCell]
}

type drawnPart struct {
	Cell    drawnCell
	Pointer *drawnCell
	Checked drawnChecked
	Hidden  drawnHidden
}

type drawnCell struct{ N int }

// A drawnChecked has exported fields, and a method that sets a default.
type drawnChecked struct {
	Limit   int
	Pointer *drawnCell
}

func (c *drawnChecked) UnmarshalJSON(data []byte) error {
	type plain drawnChecked
	err := json.Unmarshal(data, (*plain)(c))
	if c.Limit < 0 {
		c.Limit = 1000
	}
	return err
}

// A drawnHidden has methods that forget one field, round another, and use JSON for an interface.
type drawnHidden struct {
	kept, forgotten int
	rounded         float64
	anything        any
	pointer         *drawnCell
}

type drawnHiddenJSON struct {
	Kept, Rounded int
	Anything      any
	Pointer       *drawnCell
}

func (h drawnHidden) MarshalJSON() ([]byte, error) {
	return json.Marshal(drawnHiddenJSON{h.kept, int(h.rounded), h.anything, h.pointer})
}

func (h *drawnHidden) UnmarshalJSON(data []byte) error {
	var j drawnHiddenJSON
	err := json.Unmarshal(data, &j)
	*h = drawnHidden{kept: j.Kept, rounded: float64(j.Rounded), anything: j.Anything, pointer: j.Pointer}
	return err
}

// parts returns the parts of a state in a fixed order. Those of ByID are copies.
func (s *drawnState) parts() []*drawnPart {
	all := []*drawnPart{&s.One}
	for i := range s.List {
		all = append(all, &s.List[i])
	}
	for i := range len(s.ByName) {
		all = append(all, s.ByName[fmt.Sprint(i)])
	}
	for _, part := range s.ByID.All() {
		all = append(all, &part)
	}
	return all
}

// draw fills a state, and returns the number of its hazards: parts that an encoding may change.
func (s *drawnState) draw(seed uint64) (hazards int) {
	r := rand.New(rand.NewPCG(seed, 0))
	isHazard := func() bool {
		is := r.IntN(40) == 0
		if is {
			hazards++
		}
		return is
	}
	cells := []*drawnCell{&s.One.Cell}
	pointer := func() *drawnCell {
		if isHazard() {
			return cells[r.IntN(len(cells))]
		}
		cells = append(cells, &drawnCell{r.IntN(9)})
		return cells[len(cells)-1]
	}
	part := func() drawnPart {
		p := drawnPart{
			drawnCell{r.IntN(9)},
			pointer(),
			drawnChecked{r.IntN(9), pointer()},
			drawnHidden{r.IntN(9), 0, 2, []any{nil, "a", 1.5}[r.IntN(3)], pointer()},
		}
		if isHazard() {
			*[]*int{&p.Checked.Limit, &p.Hidden.forgotten}[r.IntN(2)] = -1
		}
		if isHazard() {
			p.Hidden.rounded = 2.5
		}
		if isHazard() {
			p.Hidden.anything = []any{7, drawnCell{1}, []string{"a"}}[r.IntN(3)]
		}
		return p
	}
	s.One, s.List, s.ByName = part(), make([]drawnPart, r.IntN(3)), map[string]*drawnPart{}
	for i := range s.List {
		s.List[i], cells = part(), append(cells, &s.List[i].Cell)
	}
	for i := range r.IntN(3) {
		s.ByName[fmt.Sprint(i)] = new(part())
	}
	for i := range r.IntN(3) {
		s.ByID.Set(i, part())
	}
	for i := range r.IntN(6) {
		s.Cells.Set(i, pointer())
	}
	return hazards
}

// probe describes a state. It changes each cell that it passes, and so also shows which are shared.
func (s *drawnState) probe() (text string) {
	pass := func(cells ...*drawnCell) {
		for _, c := range cells {
			c.N += 10
			text += fmt.Sprint(c.N, " ")
		}
	}
	for _, p := range s.parts() {
		h := p.Hidden
		text += fmt.Sprintf("\n%d %d %d %v %#v: ", p.Checked.Limit, h.kept, h.forgotten, h.rounded,
			h.anything)
		pass(&p.Cell, p.Pointer, p.Checked.Pointer, h.pointer)
	}
	for _, c := range s.Cells.All() {
		pass(c)
	}
	return text
}

// applyDrawn draws the state from a seed, or probes it if the seed is 0.
func applyDrawn(s *drawnState, seed uint64) (string, error) {
	if seed == 0 {
		return s.probe(), nil
	}
	s.draw(seed)
	return "", nil
}

type drawnCodec struct{}

func (drawnCodec) Marshal(v any) ([]byte, error)      { return json.Marshal(v) }
func (drawnCodec) Unmarshal(data []byte, v any) error { return json.Unmarshal(data, v) }

// drawnOutcome returns the error of a snapshot of a drawn state, and the state after a restart.
func drawnOutcome(t *testing.T, codec raftactor.Codec, seed uint64) (got string, refusal error) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		o := raftactor.Options{Dir: t.TempDir(), Codec: codec}
		for _, command := range []uint64{seed, 0} {
			v, err := raftactor.Open(w.System(), "drawn", o, applyDrawn)
			if err != nil {
				t.Fatal(err)
			}
			if got, err = v.Propose(t.Context(), command); err != nil {
				t.Error(err)
			}
			if command != 0 {
				refusal = v.Snapshot(t.Context())
			}
			if err := v.Close(context.Background()); err != nil {
				t.Error(err)
			}
		}
	})
	return got, refusal
}

func TestRandomStatesAreRestoredEqualOrRefused(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for round := range sampletest.Rounds(t, 400) {
		seed := uint64(round + 1)
		var model, restored drawnState
		hazards := model.draw(seed)
		data, refusal := raftactor.MarshalState(&model)
		want := model.probe()
		check := func(way, got string, refusal error) {
			if got != want || refusal != nil && hazards == 0 {
				t.Errorf("seed %d, %s, %d hazards: got the refusal %v and%s\nwant%s", seed, way, hazards,
					refusal, got, want)
			}
		}
		got := want
		if refusal == nil {
			if err := raftactor.UnmarshalState(data, &restored); err != nil {
				t.Fatalf("seed %d: %v", seed, err)
			}
			got = restored.probe()
		}
		check("MarshalState", got, refusal)
		got, refusal = drawnOutcome(t, nil, seed)
		check("the default encoding", got, refusal)
		got, refusal = drawnOutcome(t, drawnCodec{}, seed)
		check("a Codec", got, refusal)
	}
}
