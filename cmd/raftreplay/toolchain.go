package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"go/version"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// A toolchain is an installation of Go, as "go env -json" describes it.
type toolchain struct {
	Root        string `json:"GOROOT"`
	Version     string `json:"GOVERSION"`
	ModuleCache string `json:"GOMODCACHE"`
}

// findToolchain returns the toolchain that builds the package in a directory.
func findToolchain(ctx context.Context, dir string) (t toolchain, err error) {
	output, err := runGo(exec.CommandContext(ctx, "go", "-C", dir, "env", "-json", "GOROOT",
		"GOVERSION", "GOMODCACHE"))
	if err == nil {
		err = json.Unmarshal(output, &t)
	}
	return t, err
}

// checkRelease returns an error unless the edits fit the toolchain's release.
func (t toolchain) checkRelease() error {
	name, _, _ := strings.Cut(t.Version, " ") // the names of GOEXPERIMENTs may follow
	if version.Lang(name) != release {
		return fmt.Errorf("the toolchain is %s, but this command changes the runtime of %s: "+
			"select that release with GOTOOLCHAIN, and require no later one in go.mod, "+
			"or use go test, which repeats only the faults", t.Version, release)
	}
	return nil
}

// rootForOverlay returns a GOROOT whose files an overlay may replace. GOTOOLCHAIN downloads
// toolchains into the module cache, where Go allows no overlay, so they need a copy. The copy stays
// in the user's cache directory, because a new GOROOT would compile all packages again.
func (t toolchain) rootForOverlay() (string, error) {
	inside, err := filepath.Rel(t.ModuleCache, t.Root)
	if err != nil || !filepath.IsLocal(inside) {
		return t.Root, nil
	}
	cache, err := os.UserCacheDir()
	root := filepath.Join(cache, "raftreplay", filepath.Base(t.Root))
	if err == nil {
		err = copyOnce(root, t.Root)
	}
	if err != nil {
		return "", fmt.Errorf("copying %s out of the module cache, where Go allows no overlay: "+
			"%w: install that version in another directory, and put it into PATH", t.Version, err)
	}
	return root, nil
}

// copyOnce copies a directory unless the target exists. The target appears only when it is
// complete, so several processes may call copyOnce at the same time.
func copyOnce(target, source string) error {
	if _, err := os.Stat(target); err == nil {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(target), 0o700); err != nil {
		return err
	}
	partial, err := os.MkdirTemp(filepath.Dir(target), "partial")
	if err != nil {
		return err
	}
	defer os.RemoveAll(partial)
	if err := os.CopyFS(partial, os.DirFS(source)); err != nil {
		return err
	}
	if err := os.Rename(partial, target); !errors.Is(err, fs.ErrExist) {
		return err
	}
	return nil // another process was faster
}

// runGo returns the output of a go command. Its error contains the command's messages.
func runGo(cmd *exec.Cmd) ([]byte, error) {
	var messages strings.Builder
	cmd.Stderr = &messages
	output, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%v: %w\n%s", cmd, err, strings.TrimSpace(messages.String()))
	}
	return output, nil
}
