package raftctl

import (
	"cmp"
	"os"
	"reflect"
	"strconv"

	"github.com/alecthomas/kong"

	"example.com/raftactor/internal/host"
)

// readVariablesAsMembersDo lets raftctl share a file of variables with a member, whatever the
// loader of that file leaves around the values.
func readVariablesAsMembersDo(parser *kong.Kong) {
	_ = kong.Visit(parser.Model, func(node kong.Visitable, next kong.Next) error {
		if value, ok := node.(*kong.Value); ok && len(value.Tag.Envs) > 0 {
			value.Mapper = variableMapper{value.Mapper}
		}
		return next(nil)
	})
}

// A variableMapper parses a flag that has a variable.
type variableMapper struct{ kong.Mapper }

// Decode implements [kong.Mapper]. The parser passes a variable as if it were the flag's value. Any
// other value is from the command line, and stays as it is.
func (m variableMapper) Decode(ctx *kong.DecodeContext, target reflect.Value) error {
	name, next := ctx.Value.Tag.Envs[0], ctx.Scan.Peek()
	if next.Type == kong.FlagValueToken && next.Value == os.Getenv(name) {
		value := variable(name)
		if target.Kind() == reflect.Bool {
			value = spellBool(value)
		}
		ctx.Scan.Pop()
		ctx.Scan.PushTyped(value, kong.FlagValueToken)
	}
	return m.Mapper.Decode(ctx, target)
}

// variable returns the value of a variable as raftactor.OptionsFromEnv reads it.
func variable(name string) string {
	value := host.Trim(os.Getenv(name))
	if name == "RAFTACTOR_TLS_MEMBERS" || name == "RAFTACTOR_TLS_CLIENTS" {
		return host.WithoutComments(value)
	}
	return value
}

// spellBool translates the booleans of members, such as "t" or an empty one, for the parser.
func spellBool(value string) string {
	if b, err := strconv.ParseBool(cmp.Or(value, "false")); err == nil {
		return strconv.FormatBool(b)
	}
	return value
}
