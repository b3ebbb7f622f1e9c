package value

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
)

// A versionedCommand is a raftactor.VersionedCommand.
type versionedCommand interface{ MinVersion() uint32 }

// MinVersionOf returns the MinVersion of the encoded part of a command, or nil without that method.
// It also returns nil if the command is nil or the method panics: a member rejects both.
func MinVersionOf(command any) *uint32 {
	defer func() { _ = recover() }()
	if versioned, _ := asVersioned(command); versioned != nil {
		return new(versioned.MinVersion())
	}
	return nil
}

// asVersioned returns nil if the encoded part of a command lacks the method MinVersion.
func asVersioned(command any) (versionedCommand, error) {
	v := reflect.ValueOf(command).Elem()
	if v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface {
		if v.IsNil() { // apply would probably panic, on all members
			return nil, errors.New("the command is nil")
		}
		command = v.Interface()
	}
	versioned, _ := command.(versionedCommand)
	return versioned, nil
}

// CheckMinVersion returns an error if the encoded part of a command has a method MinVersion that
// returns an integer, but that asVersioned would not find. Each command would then silently need
// the newest version, and the first one would rule out a rollback.
func CheckMinVersion(command reflect.Type) error {
	if methodsOf(command).Implements(reflect.TypeFor[versionedCommand]()) {
		return nil
	}
	base := command
	for seen := []reflect.Type{}; base.Kind() == reflect.Pointer; base = base.Elem() {
		if slices.Contains(seen, base) { // such as type P *P
			return nil
		}
		seen = append(seen, base)
	}
	method, ok := methodsOf(base).MethodByName("MinVersion")
	switch {
	case !ok || !slices.ContainsFunc(slices.Collect(method.Type.Outs()), isInteger):
		return nil
	case methodsOf(base).Implements(reflect.TypeFor[versionedCommand]()):
		return fmt.Errorf("the method MinVersion of %v is never called, because the command is a "+
			"%v: let apply take a %v, or rename the method", base, command, methodsOf(base))
	}
	return fmt.Errorf("the method MinVersion of %v has the type %v: want MinVersion() uint32, or "+
		"another name", base, method.Type)
}

// methodsOf returns the type whose methods asVersioned sees.
func methodsOf(command reflect.Type) reflect.Type {
	if command.Kind() == reflect.Pointer || command.Kind() == reflect.Interface {
		return command
	}
	return reflect.PointerTo(command)
}

func isInteger(t reflect.Type) bool { return reflect.Int <= t.Kind() && t.Kind() <= reflect.Uint64 }
