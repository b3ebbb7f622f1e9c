package backup

import (
	"strings"
	"testing"
)

func TestADamagedListIsReadOnlyUpToItsDamage(t *testing.T) {
	const list = `{"version":1,"groups":[{"group":"g","file":"g.backup"}]}`
	zeros := strings.Repeat("\x00", 1<<20)
	for name, text := range map[string]string{
		"zeros":         zeros,
		"extended":      list + zeros,
		"a second list": list + list + zeros,
	} {
		in := strings.NewReader(text)
		if err := new(contents).decode(in); err == nil || len(text)-in.Len() > 64<<10 {
			t.Errorf("%s: got %v after %d bytes, want an early error", name, err,
				len(text)-in.Len())
		}
	}
}
