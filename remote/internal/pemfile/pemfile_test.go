package pemfile

import (
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const block = "-----BEGIN CERTIFICATE-----\nYQ==\n-----END CERTIFICATE-----"

func read(t *testing.T, content string) ([]byte, error) {
	name := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return Read(name)
}

func TestNoBlockIsSkipped(t *testing.T) {
	two := block + "\n" + block + "\n"
	for name, content := range map[string]string{
		"plain":            two,
		"byte order marks": "\ufeff" + block + "\n\ufeff" + block,
		"joined":           block + block,
		"CR LF":            strings.ReplaceAll(two, "\n", "\r\n"),
		"indented":         "  " + strings.ReplaceAll(two, "\n", "\n \t"),
	} {
		text, err := read(t, content)
		count := 0
		for b, rest := pem.Decode(text); b != nil; b, rest = pem.Decode(rest) {
			count++
		}
		if count != 2 {
			t.Errorf("%s: got %d blocks and %v, want 2", name, count, err)
		}
	}
}

func TestOtherEncodingsAreNamed(t *testing.T) {
	for want, content := range map[string]string{
		"UTF-16":    "\xff\xfe-\x00B\x00E\x00G\x00I\x00N\x00",
		"encrypted": "-----BEGIN ENCRYPTED PRIVATE KEY-----\n",
		"base64":    "LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0tCg==\n",
	} {
		if _, err := read(t, content); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q in it", err, want)
		}
	}
}
