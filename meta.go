package raftactor

import (
	"fmt"
	"reflect"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/value/codec"
)

// Meta is what the group knows about a command. Embed it in the type of the command, and the apply
// function gets it filled in, the same on all members. A caller cannot set it, and it is not in the
// log: so a program can add it to a command that has stored data.
type Meta struct {
	// Index is the position in the log. It grows with each command, so it serves as a fencing token
	// or as an ID.
	Index uint64 `json:"meta.index,omitzero"`
	// Time is the leader's time when it accepted the command, in UTC. It never decreases.
	Time time.Time `json:"meta.time,omitzero"`
	// Version is the highest Options.Version that a command has needed, up to this one. A release
	// that corrects the apply function takes the new path from its own version on.
	Version uint32 `json:"meta.version,omitzero"`
}

// WithMeta is a command that cannot embed [Meta], such as a protobuf message or a string. It is
// encoded as its Command alone.
type WithMeta[C any] struct {
	Meta
	Command C
}

// A metaHolder is a pointer to a struct that embeds Meta.
type metaHolder interface{ meta() *Meta }

func (m *Meta) meta() *Meta { return m }

// A wrapper is a pointer to a WithMeta, or to a struct that embeds one.
type wrapper interface {
	// unwrap returns a pointer to the Command if outer is the WithMeta itself, and otherwise outer.
	unwrap(outer any) any
	checkCommand() (warnings []string, err error)
}

func (w *WithMeta[C]) unwrap(outer any) any {
	if outer == w {
		return &w.Command
	}
	return outer
}

func (*WithMeta[C]) checkCommand() ([]string, error) {
	return codec.Warnings[C]("command"), codec.Check[C]("command")
}

// encodedPart returns a pointer to the part of a command that is encoded.
func encodedPart[C any](command *C) any {
	if w, ok := any(command).(wrapper); ok {
		return w.unwrap(command)
	}
	return command
}

// metaIn returns the Meta of a command, or nil.
func metaIn[C any](command *C) *Meta {
	holder, ok := any(command).(metaHolder)
	if v := reflect.ValueOf(command).Elem(); v.Kind() == reflect.Pointer && !v.IsNil() {
		holder, ok = v.Interface().(metaHolder)
	}
	if !ok {
		return nil
	}
	return holder.meta()
}

func metaOf(c raft.Command) Meta {
	return Meta{Index: uint64(c.Index), Time: c.Time, Version: c.Version}
}

// checkMeta returns an error if a command has a Meta that members would not fill in.
func checkMeta[C any]() error {
	t, holder := reflect.TypeFor[C](), reflect.TypeFor[metaHolder]()
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	switch isHolder := reflect.PointerTo(t).Implements(holder); {
	case isHolder && t.Implements(holder):
		return fmt.Errorf("the command type %v has its Meta behind a pointer: embed "+
			"raftactor.Meta by value", t)
	case !isHolder && codec.Contains(t, reflect.TypeFor[Meta]()):
		return fmt.Errorf("the command type %v has a raftactor.Meta that members do not fill in: "+
			"embed it in the command itself", t)
	}
	return nil
}
