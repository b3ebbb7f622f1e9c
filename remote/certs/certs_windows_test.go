package certs

import (
	"strings"
	"testing"
)

func TestNamesThatWouldLoseACertificateOnWindowsAreRejected(t *testing.T) {
	authority, err := NewAuthority()
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"CA", "fe80::1"} {
		err := authority.WriteFiles(t.TempDir(), name, "raft://cluster")
		if err == nil || !strings.Contains(err.Error(), "choose another") {
			t.Errorf("%s: got %v, want an error with a remedy", name, err)
		}
	}
}
