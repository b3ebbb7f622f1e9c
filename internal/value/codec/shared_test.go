package codec

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"example.com/raftactor/internal/value/codec/clone"
)

type task struct {
	ID    int
	Needs []*task
}

// pipelineOf returns tasks in stages of three. Each needs those of the stage before, so the number
// of paths triples with each stage.
func pipelineOf(stages int) (all []*task) {
	for id := range 3 * stages {
		t := &task{ID: id}
		if id >= 3 {
			t.Needs = append(t.Needs, all[id-id%3-3:][:3]...)
		}
		all = append(all, t)
	}
	return all
}

func wantPipeline(t *testing.T, got []*task, stages int) {
	t.Helper()
	for id, task := range got {
		for i, need := range task.Needs {
			if need != got[id-id%3-3+i] {
				t.Fatalf("task %d no longer shares its dependency %d", id, i)
			}
		}
	}
	if path := Diff(&got, new(pipelineOf(stages))); path != "" {
		t.Errorf("%s differs", path)
	}
}

// wantSmall checks that a state survives, in a snapshot that follows its objects.
func wantSmall[S any](t *testing.T, state *S) *S {
	t.Helper()
	if data := snapshot(t, state); len(data) > 1<<20 || json.Valid(data) {
		t.Errorf("%T: got %d bytes, or an older member would read them", state, len(data))
	}
	return restored(t, state).(*S)
}

func TestWorkFollowsObjectsAndNotPaths(t *testing.T) {
	const stages = 100
	wantPipeline(t, *wantSmall(t, new(pipelineOf(stages))), stages)

	byID := tableOf(map[int]*task{})
	for id, task := range pipelineOf(stages) {
		byID.set(id, task)
	}
	if all := wantSmall(t, &byID).stored().all; all[3].value.Needs[0] != all[0].value {
		t.Error("the entries of a linked table no longer share")
	}

	type project struct{ Tasks []*task }
	projects := tableOf(map[int]project{1: {pipelineOf(stages)}, 2: {pipelineOf(stages)}})
	wantPipeline(t, wantSmall(t, &projects).stored().all[1].value.Tasks, stages)
	wantPipeline(t, clone.Of(projects.stored().all[0].value).Tasks, stages)

	type tree struct {
		Children []tree
		ByName   map[string]tree
	}
	var bySlices, byMaps tree
	for range stages {
		bySlices = tree{Children: []tree{bySlices, bySlices}}
		byMaps = tree{ByName: map[string]tree{"a": byMaps, "b": byMaps}}
	}
	wantSmall(t, &bySlices)
	wantSmall(t, &byMaps)
}

func repeated[T any](v T) *[]T {
	all := make([]T, 300)
	for i := range all {
		all[i] = v
	}
	return &all
}

func TestWorkFollowsObjectsWithoutRecursion(t *testing.T) {
	layers := repeated(repeated(repeated(repeated(new("leaf")))))
	wantSmall(t, layers)
	wantSmall(t, new(tableOf(map[int]*[]*[]*[]*[]*string{1: layers})))
}

// A costed adds a field to its JSON, and a versioned reads its own.
type (
	costed    struct{ Needs []*costed }
	versioned struct{ Needs []*versioned }
)

func (c *costed) MarshalJSON() ([]byte, error) {
	return json.Marshal(map[string]any{"Needs": c.Needs, "Cost": len(c.Needs)})
}

func (v *versioned) UnmarshalJSON(data []byte) error {
	type plain versioned
	return json.Unmarshal(data, (*plain)(v))
}

func TestMethodsDoNotFollowAllPaths(t *testing.T) {
	c, v := new(costed), new(versioned)
	for range 100 {
		c, v = &costed{[]*costed{c, c}}, &versioned{[]*versioned{v, v}}
	}
	wantSmall(t, c)
	wantSmall(t, v)
	for _, value := range []any{c, v, new(pipelineOf(100))} {
		_, errCommand := marshalCommand(value)
		_, errResult := Default{}.Marshal(value)
		wantError(t, errCommand, "would repeat shared values", "by IDs")
		wantError(t, errResult, "would repeat shared values")
	}
}

func TestAFewRepetitionsArePlainJSON(t *testing.T) {
	var old []*task
	if must(t, json.Unmarshal(snapshot(t, new(pipelineOf(6))), &old)); len(old) != 18 {
		t.Errorf("got %d tasks, want 18", len(old))
	}
	// Their copies are separate, and they compare states with the others.
	if a, b := hashOf(t, &old), hashOf(t, new(pipelineOf(6))); a != b {
		t.Errorf("got the hash %x without sharing, and %x with it", a, b)
	}
	old[17].Needs[2].Needs[2].Needs[2].Needs[2].Needs[2].ID++
	if hashOf(t, &old) == hashOf(t, new(pipelineOf(6))) {
		t.Error("the hash does not show a change")
	}
}

// The bytes are the format.
func TestReferences(t *testing.T) {
	const label = "\n\r\n  \t\t   \t\n"
	stored := strings.ReplaceAll(`{"First":{"1":{"Needs":[{"ID":7}@]},"2":{"Needs":[*@]}},"Last":*@}`,
		"@", label)
	var asMap struct {
		First map[int]task
		Last  *task
	}
	must(t, decode(strings.NewReader(stored), &asMap, false))
	if asMap.Last.ID != 7 || asMap.Last != asMap.First[2].Needs[0] {
		t.Errorf("got %+v", asMap)
	}
	var asTable struct{ First table[int, task] }
	must(t, decode(strings.NewReader(stored), &asTable, true))
	if got := asTable.First.stored().all[1].value.Needs[0].ID; got != 7 {
		t.Errorf("got %d, want 7", got)
	}
	wantError(t, decode(strings.NewReader(stored), &asTable, false), `unknown field "Last"`)
	wantError(t, decode(strings.NewReader(stored), new(struct{ Last *task }), true), ".Last", "all fields")
	if UnmarshalProposed([]byte(`{"A":*}`), new(struct{})) == nil || checkJSON([]byte("*")) == nil {
		t.Error("a command may have a reference")
	}
}

func TestAnAppendToARestoredSliceReachesNoOther(t *testing.T) {
	type tree struct{ Children []tree }
	s := tree{}
	for range 100 {
		s = tree{[]tree{s, s, s}}
	}
	var got tree
	must(t, decode(bytes.NewReader(snapshot(t, &s)), &got, false))
	if c := got.Children[0].Children; cap(c) != len(c) {
		t.Errorf("a shared slice has room for %d more", cap(c)-len(c))
	}
}

func TestNodesWithAMethodStayShared(t *testing.T) {
	chain := []*versioned{{}}
	for i := range 2000 {
		chain = append(chain, &versioned{[]*versioned{chain[i]}})
	}
	if got := *wantSmall(t, &chain); got[1].Needs[0] != got[0] || got[2000].Needs[0] != got[1999] {
		t.Error("the nodes are no longer shared")
	}
	if tree := snapshot(t, chain[3]); !json.Valid(tree) {
		t.Errorf("got %s, want the own encoding of nodes that share nothing", tree)
	}
}
