package hooks

import (
	"io"
	"strings"
	"testing"
)

// In these tests, readers are wrapped, and seeking is the ability.
type (
	embedding  struct{ io.Reader }
	unwrapping struct{ io.Reader }
	private    struct {
		io.Reader
		count int
	}
	concrete struct{ inner *strings.Reader }
	pair     struct {
		io.Reader
		other io.Reader
	}
)

func (u unwrapping) Unwrap() io.Reader        { return u.Reader }
func (c concrete) Read(b []byte) (int, error) { return c.inner.Read(b) }

func TestAnAbilityIsFoundOrHiddenOrAbsent(t *testing.T) {
	seeker, cycle := strings.NewReader(""), &private{}
	cycle.Reader = cycle
	for name, c := range map[string]struct {
		reader            io.Reader
		isFound, isHidden bool
	}{
		"no wrapper":              {seeker, true, false},
		"Unwrap twice":            {unwrapping{unwrapping{seeker}}, true, false},
		"embedded":                {embedding{seeker}, false, true},
		"a pointer":               {&private{seeker, 1}, false, true},
		"an unexported field":     {concrete{seeker}, false, true},
		"Unwrap only outside":     {unwrapping{embedding{seeker}}, false, true},
		"Unwrap only inside":      {embedding{unwrapping{seeker}}, false, true},
		"nothing to hide":         {embedding{io.MultiReader()}, false, false},
		"a composition":           {pair{seeker, seeker}, false, false},
		"a nil field":             {embedding{}, false, false},
		"a nil pointer":           {(*private)(nil), false, false},
		"Unwrap that returns nil": {unwrapping{}, false, false},
		"a cycle":                 {cycle, false, false},
		"nil":                     {nil, false, false},
	} {
		_, isFound := As[io.Seeker](c.reader)
		if isHidden := Hides[io.Seeker](c.reader); isFound != c.isFound || isHidden != c.isHidden {
			t.Errorf("%s: got found %t and hidden %t, want %t and %t", name, isFound, isHidden,
				c.isFound, c.isHidden)
		}
	}
}
