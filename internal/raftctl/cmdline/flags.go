package cmdline

import (
	"slices"

	"github.com/alecthomas/kong"
)

// HasFlag reports whether the command line sets a flag, and not its default or a variable.
func HasFlag(line *kong.Context, name string) bool {
	return slices.ContainsFunc(line.Path, func(p *kong.Path) bool {
		return p.Flag != nil && p.Flag.Name == name
	})
}
