package cmdline

import (
	"cmp"
	"os"
	"reflect"
	"strconv"

	"github.com/alecthomas/kong"

	"example.com/raftactor/internal/resources"
)

// ReadVariablesAsMembersDo makes the parser trim environment variables as a member does. raftctl
// can then share a file of variables with a member, even if the file's loader leaves quotes or
// spaces around the values.
func ReadVariablesAsMembersDo(parser *kong.Kong) {
	_ = kong.Visit(parser.Model, func(node kong.Visitable, next kong.Next) error {
		if value, ok := node.(*kong.Value); ok && len(value.Tag.Envs) > 0 {
			value.Mapper = variableMapper{value.Mapper}
		}
		return next(nil)
	})
}

// A variableMapper parses a flag that an environment variable can set.
type variableMapper struct{ kong.Mapper }

// Decode implements [kong.Mapper]. The parser passes a variable as if it were the flag's value. Any
// other value is from the command line, and stays as it is.
func (m variableMapper) Decode(ctx *kong.DecodeContext, target reflect.Value) error {
	name, next := ctx.Value.Tag.Envs[0], ctx.Scan.Peek()
	if next.Type == kong.FlagValueToken && next.Value == os.Getenv(name) {
		value := Variable(name)
		if target.Kind() == reflect.Bool {
			value = spellBool(value)
		}
		ctx.Scan.Pop()
		ctx.Scan.PushTyped(value, kong.FlagValueToken)
	}
	return m.Mapper.Decode(ctx, target)
}

// Variable returns the value of a variable as raftactor.OptionsFromEnv reads it.
func Variable(name string) string {
	value := resources.Trim(os.Getenv(name))
	if name == "RAFTACTOR_TLS_MEMBERS" || name == "RAFTACTOR_TLS_CLIENTS" {
		return resources.WithoutComments(value)
	}
	return value
}

// spellBool converts a boolean as members accept it, such as "t" or "", into a form that the parser
// accepts.
func spellBool(value string) string {
	if b, err := strconv.ParseBool(cmp.Or(value, "false")); err == nil {
		return strconv.FormatBool(b)
	}
	return value
}
