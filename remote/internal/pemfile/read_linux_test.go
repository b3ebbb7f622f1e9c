package pemfile

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

func TestAPipeIsReadUpToTheLimit(t *testing.T) {
	for want, content := range map[string]string{
		block:              block,
		"more than 64 MiB": strings.Repeat("x", bytesMax+1),
	} {
		r, w, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		go func() {
			_, _ = w.WriteString(content) // the reader notices a missing part
			w.Close()
		}()
		text, err := Read(fmt.Sprint("/dev/fd/", r.Fd()))
		r.Close()
		if got := fmt.Sprintf("%.100s %v", text, err); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
