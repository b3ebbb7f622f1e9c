package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAnInstalledToolchainIsNotCopied(t *testing.T) {
	root, err := toolchain{"/go", "go1.27.3", "/go/mod"}.rootForOverlay()
	if root != "/go" || err != nil {
		t.Errorf("got %q and %v, want /go", root, err)
	}
}

func TestADownloadedToolchainIsCopiedOnce(t *testing.T) {
	tools, cache := downloadedToolchain(t)
	for _, text := range []string{"first", "second"} {
		writeFile(t, filepath.Join(tools.Root, "bin", "go"), text)
		root, err := tools.rootForOverlay()
		if err != nil || !strings.HasPrefix(root, cache) {
			t.Fatalf("got %q and %v, want a directory in %s", root, err, cache)
		}
		if got := readFile(t, filepath.Join(root, "bin", "go")); got != "first" {
			t.Errorf("got the %s file, want the first", got)
		}
	}
}

func TestAFailedCopyLeavesNothingAndNamesARemedy(t *testing.T) {
	tools, cache := downloadedToolchain(t)
	const want = "install that version in another directory"
	if _, err := tools.rootForOverlay(); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
	if left, err := os.ReadDir(filepath.Join(cache, "raftreplay")); len(left) > 0 || err != nil {
		t.Errorf("got %v and %v, want an empty directory", left, err)
	}
}

// downloadedToolchain returns a toolchain in a module cache, still without files, and a new cache
// directory of the user.
func downloadedToolchain(t *testing.T) (tools toolchain, cache string) {
	t.Helper()
	t.Setenv("HOME", t.TempDir())
	t.Setenv("XDG_CACHE_HOME", "")
	cache, err := os.UserCacheDir()
	if err != nil {
		t.Fatal(err)
	}
	modules := t.TempDir()
	root := filepath.Join(modules, "golang.org", "toolchain@v0.0.1-go1.27.3.linux-amd64")
	return toolchain{root, "go1.27.3", modules}, cache
}
