package raftactor

import (
	"fmt"
	"reflect"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/value/codec"
)

// Meta contains the index, the time and the version of a command. Embed it in your command type,
// and every member fills in the same values before it calls the apply function. A Meta in a nested
// field is not filled in.
//
// A caller cannot set these values. Meta is not part of the encoded command, so you can add it to
// the commands of a group that has data.
type Meta struct {
	// Index is the position in the log. It grows with each command, so it serves as a fencing token
	// or as an ID.
	Index uint64 `json:"meta.index,omitzero"`
	// Time is the leader's time when it accepted the command, in UTC. It never decreases.
	//
	// The leader uses its own clock only if the clocks of a quorum are within a second of it, and
	// otherwise the quorum's time. With a single voter, a wrong clock can move the time ahead. The
	// time then stays ahead and advances from there, so durations remain correct.
	Time time.Time `json:"meta.time,omitzero"`
	// Version is the highest Options.Version that any command up to this one has needed. To change
	// the effect of a command, take the new code path only from the new version on.
	Version uint32 `json:"meta.version,omitzero"`
}

// WithMeta adds [Meta] to a command type that cannot embed it, such as a protobuf message or a
// string. It has the same encoding as its Command alone.
type WithMeta[C any] struct {
	Meta
	Command C
}

// A metaHolder is a pointer to a struct that embeds Meta.
type metaHolder interface{ meta() *Meta }

func (m *Meta) meta() *Meta { return m }

// A wrapper is a pointer to a WithMeta, or to a struct that embeds one.
type wrapper interface {
	// unwrap takes the pointer to the whole command. It returns a pointer to the field Command if
	// outer is the WithMeta itself. If outer only embeds a WithMeta, it returns outer.
	unwrap(outer any) any
}

func (w *WithMeta[C]) unwrap(outer any) any {
	if outer == w {
		return &w.Command
	}
	return outer
}

// encodedPart returns a pointer to the part of a command that is encoded. Here and in the functions
// below, command is a pointer to the command.
func encodedPart(command any) any {
	if w, ok := command.(wrapper); ok {
		return w.unwrap(command)
	}
	return command
}

// withoutMeta clears the Meta of *command, which must be a copy of the caller's command, and
// returns the part to encode.
func withoutMeta(command any) any {
	if meta := metaIn(command); meta != nil && *meta != (Meta{}) {
		if v := reflect.ValueOf(command).Elem(); v.Kind() == reflect.Pointer {
			own := reflect.New(v.Type().Elem()) // copy, to leave the caller's struct unchanged
			own.Elem().Set(v.Elem())
			v.Set(own)
		}
		*metaIn(command) = Meta{}
	}
	return encodedPart(command)
}

// setMeta fills in the Meta of a command, if it has one.
func setMeta(command any, from raft.Command) {
	if meta := metaIn(command); meta != nil {
		*meta = Meta{Index: uint64(from.Index), Time: from.Time, Version: from.Version}
	}
}

// metaIn returns the Meta of a command, or nil.
func metaIn(command any) *Meta {
	holder, ok := command.(metaHolder)
	if v := reflect.ValueOf(command).Elem(); v.Kind() == reflect.Pointer && !v.IsNil() {
		holder, ok = v.Interface().(metaHolder)
	}
	if !ok {
		return nil
	}
	return holder.meta()
}

// checkMeta returns an error if a command has a Meta that members would not fill in.
func checkMeta(t reflect.Type) error {
	holder := reflect.TypeFor[metaHolder]()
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
