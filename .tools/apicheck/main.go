// Command apicheck prints a line for each incompatible change to a module's API since a release.
//
//	apicheck RELEASED TODAY
//
// Both are directories of the module. The rules are those of apidiff, except that apicheck follows
// aliases into other packages of the module. It fails only if it cannot compare them, because
// .ci/compatible decides which changes are accepted.
package main

import (
	"errors"
	"fmt"
	"go/token"
	"go/types"
	"log"
	"os"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/packages"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) != 3 {
		log.Fatal("usage: apicheck RELEASED TODAY")
	}
	var modules [2]*apidiff.Module
	for i, dir := range os.Args[1:] {
		module, err := read(dir)
		if err != nil {
			log.Fatalf("reading %s: %v", dir, err)
		}
		modules[i] = module
	}
	for _, change := range incompatible(modules[0], modules[1]) {
		fmt.Println(change)
	}
}

func incompatible(released, today *apidiff.Module) (found []string) {
	undoMoves(released, today)
	for _, change := range apidiff.ModuleChanges(released, today).Changes {
		if !change.Compatible {
			found = append(found, change.Message)
		}
	}
	return found
}

// read returns the public packages of the module in a directory, sorted by path. It checks the
// types of their source, which is several times faster than compiling a release.
func read(dir string) (*apidiff.Module, error) {
	const mode = packages.NeedName | packages.NeedModule | packages.NeedImports |
		packages.NeedDeps | packages.NeedSyntax | packages.NeedTypes
	loaded, err := packages.Load(&packages.Config{Dir: dir, Mode: mode}, "./...")
	if err != nil {
		return nil, err
	}
	if len(loaded) == 0 || packages.PrintErrors(loaded) > 0 {
		return nil, errors.New("want a module whose packages compile")
	}
	module := &apidiff.Module{Path: loaded[0].Module.Path}
	for _, pkg := range loaded {
		// A directory with only tests has no names.
		hasNames := slices.ContainsFunc(pkg.Types.Scope().Names(), token.IsExported)
		if hasNames && pkg.Name != "main" && !isInternal(pkg.PkgPath) {
			module.Packages = append(module.Packages, pkg.Types)
		}
	}
	slices.SortFunc(module.Packages, func(a, b *types.Package) int {
		return strings.Compare(a.Path(), b.Path())
	})
	return module, nil
}

func isInternal(path string) bool { return strings.Contains(path+"/", "/internal/") }
