package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAnUnsupportedToolchainIsRefused(t *testing.T) {
	other := t.TempDir()
	writeFile(t, filepath.Join(other, "src", edits[0].file), "package runtime\n")
	for name, c := range map[string]struct {
		toolchain
		want string
	}{
		"older":         {toolchain{"/go", "go1.26.3", "/mod"}, "the toolchain is go1.26.3"},
		"newer":         {toolchain{"/go", "go1.28rc1", "/mod"}, "of go1.27:"},
		"development":   {toolchain{"/go", "devel go1.27-012a", "/mod"}, "of go1.27:"},
		"other sources": {toolchain{other, "go1.27.1 X:nojsonv2", "/mod"}, "use another patch"},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := newOverlay(c.toolchain)
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
}

func TestTheEditsFitAndKeepTheLineNumbers(t *testing.T) {
	tools := supportedToolchain(t)
	changes, err := newOverlay(tools)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range edits {
		path := filepath.Join(tools.Root, "src", e.file)
		got, want := strings.Count(changes[e.file], "\n"), strings.Count(readFile(t, path), "\n")
		if got != want {
			t.Errorf("%s: got %d lines, want %d", e.file, got, want)
		}
	}
}

// supportedToolchain skips the test with any other.
func supportedToolchain(t *testing.T) toolchain {
	t.Helper()
	tools, err := findToolchain(t.Context(), ".")
	if err != nil {
		t.Fatal(err)
	}
	if err := tools.checkRelease(); err != nil {
		t.Skip(err)
	}
	return tools
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}
