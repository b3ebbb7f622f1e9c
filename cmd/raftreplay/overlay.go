package main

import (
	"context"
	"crypto/sha256"
	"embed"
	"encoding/json"
	"fmt"
	"go/version"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

//go:embed _runtime/*.go
var additions embed.FS

// A toolchain is an installation of Go, as "go env -json" describes it.
type toolchain struct {
	Root        string `json:"GOROOT"`
	Version     string `json:"GOVERSION"`
	ModuleCache string `json:"GOMODCACHE"`
}

// findToolchain returns the one that builds the package in a directory.
func findToolchain(ctx context.Context, dir string) (t toolchain, err error) {
	output, err := runGo(ctx, dir, "env", "-json", "GOROOT", "GOVERSION", "GOMODCACHE")
	if err == nil {
		err = json.Unmarshal(output, &t)
	}
	return t, err
}

// edits returns the edits for the toolchain's release, or an error if it is not supported.
func (t toolchain) edits() ([]edit, error) {
	name, _, _ := strings.Cut(t.Version, " ") // experiments may follow
	edits, isSupported := editsByRelease[version.Lang(name)]
	if !isSupported {
		return nil, fmt.Errorf("the toolchain is %s, but this command changes the runtime of %s: "+
			"select such a release with GOTOOLCHAIN, and require no later one in go.mod, "+
			"or use go test, which repeats only the faults", t.Version, supportedReleases())
	}
	if inside, err := filepath.Rel(t.ModuleCache, t.Root); err == nil && filepath.IsLocal(inside) {
		return nil, fmt.Errorf("the toolchain %s is in the module cache, where Go allows no overlay: "+
			"install %s in another directory, and put it into PATH", t.Root, name)
	}
	return edits, nil
}

// An overlay has the contents of changed and added files, by their paths below GOROOT.
type overlay map[string]string

func newOverlay(t toolchain) (overlay, error) {
	edits, err := t.edits()
	if err != nil {
		return nil, err
	}
	o, source := overlay{}, filepath.Join(t.Root, "src")
	for _, e := range edits {
		if err := o.apply(e, filepath.Join(source, e.file)); err != nil {
			return nil, fmt.Errorf("changing a copy of %s: %w", t.Version, err)
		}
	}
	names, _ := fs.Glob(additions, "_runtime/*.go") // the pattern is valid
	for _, name := range names {
		text, _ := additions.ReadFile(name) // it exists
		o[filepath.Join(source, "runtime", "replay_"+filepath.Base(name))] = string(text)
	}
	return o, nil
}

func (o overlay) apply(e edit, path string) error {
	text, isChanged := o[path]
	if !isChanged {
		original, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		text = string(original)
	}
	if count := strings.Count(text, e.text); count == 0 || count > 1 && !e.isRepeated {
		return fmt.Errorf("%s has %q %d times, so this toolchain is not supported: "+
			"use another patch of %s", path, e.text, count, supportedReleases())
	}
	o[path] = strings.ReplaceAll(text, e.text, strings.ReplaceAll(e.replacement, "@", e.text))
	return nil
}

// write puts the files into a directory, and returns the argument of go's flag -overlay. Go's build
// cache knows the files by their contents, so a new directory causes no new compilation.
func (o overlay) write(dir string) (string, error) {
	copies := map[string]string{}
	for path, text := range o {
		copies[path] = filepath.Join(dir, fmt.Sprintf("%.8x.go", sha256.Sum256([]byte(path))))
		if err := os.WriteFile(copies[path], []byte(text), 0o600); err != nil {
			return "", err
		}
	}
	index, err := json.Marshal(struct{ Replace map[string]string }{copies})
	if err != nil {
		return "", err
	}
	name := filepath.Join(dir, "overlay.json")
	return name, os.WriteFile(name, index, 0o600)
}
