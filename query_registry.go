package raftactor

import (
	"bytes"
	"fmt"
	"reflect"
	"runtime"
	"strings"
	"sync"
)

// queries has the queries of this program, so that its members can answer them for clients.
var queries = struct {
	sync.RWMutex
	byName map[queryName]registeredQuery
}{byName: map[queryName]registeredQuery{}}

type queryName struct {
	state reflect.Type
	name  string
}

type registeredQuery struct {
	// binder is a binder of the state's type.
	binder any
	// source is the place of the query's function. A test may make the same query again.
	source string
}

// A binder is a Query with any argument and answer.
type binder[S any] interface {
	bind(e encoding, argument []byte) (asker[S], error)
}

func (q *Query[S, A, T]) register() {
	if q.answer == nil || strings.Contains(q.name, "\x00") {
		panic(fmt.Sprintf("raftactor: NewQuery(%q): want a function, and no zero byte", q.name))
	}
	entry := reflect.ValueOf(q.answer).Pointer()
	file, line := runtime.FuncForPC(entry).FileLine(entry)
	name, source := queryName{reflect.TypeFor[S](), q.name}, fmt.Sprint(file, ":", line)
	queries.Lock()
	defer queries.Unlock()
	if other, exists := queries.byName[name]; exists && other.source != source {
		panic(fmt.Sprintf("raftactor: NewQuery(%q): the function at %s has this name for %v "+
			"already: choose another name", q.name, other.source, name.state))
	}
	queries.byName[name] = registeredQuery{q, source}
}

// findQuery decodes the query of a client.
func findQuery[S any](e encoding, encoded []byte) (asker[S], error) {
	name, argument, _ := bytes.Cut(encoded, []byte{0})
	queries.RLock()
	found, exists := queries.byName[queryName{reflect.TypeFor[S](), string(name)}]
	queries.RUnlock()
	if !exists {
		return nil, fmt.Errorf("the member's program has no query %.100q for %v: call NewQuery "+
			"there, too, and upgrade the members first", name, reflect.TypeFor[S]())
	}
	return found.binder.(binder[S]).bind(e, argument)
}
