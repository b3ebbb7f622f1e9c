package admin

import (
	"cmp"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/suites/repotest"
)

func TestReleasedRoutesStay(t *testing.T) {
	facts := slices.Concat(
		slices.Collect(maps.Keys(new(handler).routes())),
		jsonFacts("status", reflect.TypeFor[view]()),
		jsonFacts("event status", reflect.TypeFor[statusEvent]()),
		jsonFacts("event log", reflect.TypeFor[[]record]()),
		messageFacts(t, "status.members[].status", &raft.Status{}),
		messageFacts(t, "status.members[].leader_view", &raft.MemberInfo{}),
	)
	repotest.ExpectAccepted(t, repotest.Admin, repotest.LostFacts(t, facts))
}

// jsonFacts returns the path and the type of each value in the JSON of a type.
func jsonFacts(path string, of reflect.Type) (facts []string) {
	switch {
	case of == reflect.TypeFor[json.RawMessage]():
		return []string{path + ": message"}
	case of.Kind() == reflect.Pointer:
		return jsonFacts(path, of.Elem())
	case of.Kind() == reflect.Slice:
		return jsonFacts(path+"[]", of.Elem())
	case of.Kind() != reflect.Struct:
		return []string{path + ": " + of.Kind().String()}
	}
	for field := range of.Fields() {
		tag := field.Tag.Get("json") // with its options, which change the output too
		if field.Anonymous && tag == "" {
			facts = append(facts, jsonFacts(path, field.Type)...)
		} else if field.IsExported() && tag != "-" {
			facts = append(facts, jsonFacts(path+"."+cmp.Or(tag, field.Name), field.Type)...)
		}
	}
	return facts
}

// messageFacts returns the fields of an empty message, which show the options of its encoding.
func messageFacts(t *testing.T, path string, m proto.Message) (facts []string) {
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(encode(m), &fields); err != nil {
		t.Fatal(err)
	}
	for name, value := range fields {
		facts = append(facts, path+"."+name+": default "+strings.TrimSpace(string(value)))
	}
	return facts
}
