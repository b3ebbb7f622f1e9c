// Typecheck reports the type errors in packages and their tests, without compiling anything.
//
//	typecheck [-tests=false] PATTERN...
//
// With another version of a dependency, "go vet" would compile most of the project again, which
// takes minutes. This program checks the dependencies below the working directory, too, and reads
// only the declarations of all others.
package main

import (
	"flag"
	"go/ast"
	"go/parser"
	"go/token"
	"log"
	"os"
	"strings"

	"golang.org/x/tools/go/packages"
)

func main() {
	tests := flag.Bool("tests", true, "also check the tests")
	flag.Parse()
	log.SetFlags(0)
	project, err := os.Getwd()
	if err != nil {
		log.Fatal(err)
	}
	loaded, err := packages.Load(&packages.Config{
		Mode:  packages.LoadImports | packages.NeedDeps | packages.NeedTypes,
		Env:   append(os.Environ(), "CGO_ENABLED=0"),
		Tests: *tests,
		ParseFile: func(files *token.FileSet, name string, source []byte) (*ast.File, error) {
			file, err := parser.ParseFile(files, name, source, parser.SkipObjectResolution)
			if err == nil && !strings.HasPrefix(name, project) {
				dropBodies(file)
			}
			return file, err
		},
	}, flag.Args()...)
	if err != nil {
		log.Fatal(err)
	}
	faults := 0
	for p := range packages.Postorder(loaded) {
		// Without their bodies, other packages have errors such as unused imports.
		if len(p.GoFiles) > 0 && !strings.HasPrefix(p.GoFiles[0], project) {
			continue
		}
		for _, err := range p.Errors {
			log.Print(err)
			faults++
		}
	}
	if log.Printf("%d errors in %d packages", faults, len(loaded)); faults > 0 || len(loaded) == 0 {
		os.Exit(1)
	}
}

func dropBodies(file *ast.File) {
	for _, declaration := range file.Decls {
		if function, ok := declaration.(*ast.FuncDecl); ok {
			function.Body = nil
		}
	}
}
