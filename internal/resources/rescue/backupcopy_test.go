package rescue

import (
	"bytes"
	"strings"
	"testing"
)

func TestOnlyTheStartOfAStreamThatIsNoBackupIsCopied(t *testing.T) {
	const size = 1 << 20
	in := bytes.NewReader(make([]byte, size))
	_, err := openCopy(in, "zeros", t.TempDir())
	read := size - in.Len()
	if err == nil || !strings.Contains(err.Error(), "magic") || read > 4096 {
		t.Errorf("got %v after %d bytes, want a wrong magic number at the start", err, read)
	}
}
