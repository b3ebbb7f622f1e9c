package producttest

import (
	"bytes"
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/persist"
)

func TestABackupContainsNoResults(t *testing.T) {
	const secret = "ann@example.com"
	state := strings.Repeat("several compressed blocks ", 30_000)
	// The result of each command is the secret, which the state never contains.
	set := func(s *string, text string) (string, error) {
		*s += text
		return secret, nil
	}
	for _, isCompressed := range []bool{false, true} {
		simtest.Run(t, func(t *testing.T, w *simtest.World) {
			p := w.Founder()
			p.Options.Compress = isCompressed
			v, err := raftactor.Open(p.System, "text", p.Options, set)
			must(t, err)
			defer v.Close(context.Background())
			_, err = v.Propose(patient(t), state)
			must(t, err)

			var backup bytes.Buffer
			file := filepath.Join(t.TempDir(), "backup")
			must(t, v.Backup(patient(t), &backup))
			must(t, os.WriteFile(file, backup.Bytes(), 0o600))
			opened, err := persist.OpenBackup(file)
			must(t, err)
			defer opened.Close()
			plain, err := io.ReadAll(io.NewSectionReader(opened, 0, opened.Size()))
			must(t, err)
			if bytes.Contains(plain, []byte(secret)) || !bytes.Contains(plain, []byte(state)) {
				t.Errorf("Compress %t: got the result, or not the state", isCompressed)
			}
			if got := backup.Len() < len(state)/2; got != isCompressed {
				t.Errorf("Compress %t: got a backup of %d bytes", isCompressed, backup.Len())
			}
		})
	}
}
