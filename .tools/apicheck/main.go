// Command apicheck fails if a module's API is incompatible with that of a release.
//
//	apicheck RELEASED TODAY
//
// Both are files of "apidiff -m -w". The rules are those of apidiff, except that apicheck follows
// aliases into other packages of the module.
package main

import (
	"archive/zip"
	"fmt"
	"go/token"
	"go/types"
	"io/fs"
	"log"
	"os"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/gcexportdata"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) != 3 {
		log.Fatal("usage: apicheck RELEASED TODAY")
	}
	var modules [2]*apidiff.Module
	for i, file := range os.Args[1:] {
		module, err := read(file)
		if err != nil {
			log.Fatalf("reading %s: %v", file, err)
		}
		modules[i] = module
	}
	if found := incompatible(modules[0], modules[1]); len(found) > 0 {
		log.Fatalf("incompatible with %s:\n%s", os.Args[1], strings.Join(found, "\n"))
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

// read returns the public packages in a file, sorted by path.
func read(file string) (*apidiff.Module, error) {
	archive, err := zip.OpenReader(file)
	if err != nil {
		return nil, err
	}
	defer archive.Close()
	name, err := fs.ReadFile(archive, "module")
	if err != nil {
		return nil, err
	}
	module := &apidiff.Module{Path: string(name)}
	// With one map, a type is the same object in all packages that use it.
	positions, imports := token.NewFileSet(), map[string]*types.Package{}
	for _, entry := range archive.File {
		path, isPackage := strings.CutSuffix(entry.Name, ".x")
		if !isPackage || isInternal(path) {
			continue
		}
		data, err := entry.Open()
		if err != nil {
			return nil, err
		}
		pkg, err := gcexportdata.Read(data, positions, imports, path)
		data.Close()
		if err != nil {
			return nil, fmt.Errorf("package %s: %w", path, err)
		}
		// A directory with only tests has no names.
		if pkg.Name() != "main" && slices.ContainsFunc(pkg.Scope().Names(), token.IsExported) {
			module.Packages = append(module.Packages, pkg)
		}
	}
	slices.SortFunc(module.Packages, func(a, b *types.Package) int {
		return strings.Compare(a.Path(), b.Path())
	})
	return module, nil
}

func isInternal(path string) bool { return strings.Contains(path+"/", "/internal/") }
