package main

import (
	"go/types"
	"strings"

	"golang.org/x/exp/apidiff"
)

// undoMoves declares each type that has moved behind an alias under its released name again.
//
// apidiff compares the types of other packages only by name. It would report each use of a moved
// type, and miss the changes to its fields and methods. It would also miss the changes to an
// internal type with a public alias, so such a type counts as declared by the alias.
func undoMoves(released, today *apidiff.Module) {
	packages := map[string]*types.Package{}
	for _, pkg := range today.Packages {
		packages[pkg.Path()] = pkg
	}
	for _, old := range released.Packages {
		for _, name := range old.Scope().Names() {
			was := definition(old, name)
			if was != nil && isInternal(was.Pkg().Path()) {
				redeclare(was, old, name)
			}
			if was == nil || was.Pkg() != old || was.Name() != name {
				continue
			}
			pkg := packages[old.Path()]
			is := definition(pkg, name)
			if is != nil && strings.HasPrefix(is.Pkg().Path()+"/", today.Path+"/") {
				redeclare(is, pkg, name)
			}
		}
	}
}

// definition returns the defined type for which an exported name stands, or nil.
func definition(pkg *types.Package, name string) *types.TypeName {
	if pkg == nil {
		return nil
	}
	object, ok := pkg.Scope().Lookup(name).(*types.TypeName)
	if !ok || !object.Exported() {
		return nil
	}
	named, ok := types.Unalias(object.Type()).(*types.Named)
	if !ok || named.Obj().Pkg() == nil {
		return nil
	}
	return named.Obj()
}

// redeclare changes a type's name in place, so that all its uses follow.
func redeclare(object *types.TypeName, pkg *types.Package, name string) {
	*object = *types.NewTypeName(object.Pos(), pkg, name, object.Type())
}
