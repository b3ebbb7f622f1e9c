package schema

import (
	"reflect"
	"runtime/debug"
	"strings"
	"sync"
)

// EditableModules maps the path of each module in the executable to whether its source is local: it
// is the main module, a part of the workspace, or replaced by a directory. It is a variable so
// that a test can declare a package foreign.
var EditableModules = sync.OnceValue(func() map[string]bool {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return nil
	}
	return editableIn(info)
})

func editableIn(info *debug.BuildInfo) map[string]bool {
	modules := map[string]bool{info.Main.Path: true}
	for _, m := range info.Deps {
		version := m.Version
		if m.Replace != nil {
			version = m.Replace.Version
		}
		modules[m.Path] = version == "" || version == "(devel)"
	}
	return modules
}

// isOfProgram reports whether the programmer can edit a package, and so can tag the fields of its
// types. The path is empty for a type without a name.
func isOfProgram(pkgPath string) bool { return isEditable(pkgPath, EditableModules()) }

// IsOfProgram reports whether a type has no name, or belongs to a package that the programmer can
// edit.
func IsOfProgram(t reflect.Type) bool { return isOfProgram(t.PkgPath()) }

func isEditable(pkgPath string, modules map[string]bool) bool {
	path := strings.TrimSuffix(pkgPath, "_test")
	if path == "" || path == "main" || path == "command-line-arguments" {
		return true
	}
	for {
		if isLocal, ok := modules[path]; ok {
			return isLocal
		}
		slash := strings.LastIndexByte(path, '/')
		if slash <= 0 {
			return false
		}
		path = path[:slash]
	}
}
