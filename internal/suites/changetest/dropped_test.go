package changetest

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/simtest"
)

// A lenientProfile has the usual UnmarshalJSON, which skips unknown fields. The next program has a
// longerProfile.
type (
	lenientProfile struct{ Name string }
	longerProfile  struct{ Name, Phone string }
)

func (p *lenientProfile) UnmarshalJSON(data []byte) error {
	type plain lenientProfile
	return json.Unmarshal(data, (*plain)(p))
}

type lenientCodec struct{}

func (lenientCodec) Marshal(v any) ([]byte, error)      { return json.Marshal(v) }
func (lenientCodec) Unmarshal(data []byte, v any) error { return json.Unmarshal(data, v) }

// runProfile runs a program with the profile P, whose commands replace the state.
func runProfile[P any](
	t *testing.T, w *simtest.World, o raftactor.Options, use func(*raftactor.Value[P, P, P]) error,
) error {
	t.Helper()
	v, err := raftactor.Open(w.System(), "profile", o, func(state *P, next P) (last P, _ error) {
		last, *state = *state, next
		return last, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	defer v.Close(context.Background())
	return use(v)
}

func TestARolledBackProgramKeepsTheSnapshotOfWhichItDropsAPart(t *testing.T) {
	type (
		older = raftactor.Value[lenientProfile, lenientProfile, lenientProfile]
		newer = raftactor.Value[longerProfile, longerProfile, longerProfile]
	)
	codecs := map[string]raftactor.Codec{"a method": nil, "a Codec": lenientCodec{}}
	for name, codec := range codecs {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				o, ctx := raftactor.Options{Dir: t.TempDir(), Codec: codec}, t.Context()
				err := runProfile(t, w, o, func(v *newer) error {
					_, err := v.Propose(ctx, longerProfile{"ann", "555"})
					return errors.Join(err, v.Snapshot(ctx))
				})
				refusal := runProfile(t, w, o, func(v *older) error {
					if last, err := v.Propose(ctx, lenientProfile{"bob"}); last.Name != "ann" {
						t.Errorf("got %v, %v, want the restored name", last, err)
					}
					return v.Snapshot(ctx)
				})
				if err != nil || refusal == nil ||
					!strings.Contains(refusal.Error(), `the field "Phone"`) {
					t.Errorf("got %v and the refusal %v, want a refusal with the field", err, refusal)
				}

				// The newer program takes snapshots again. Once the field is empty, so does the older one.
				err = errors.Join(
					runProfile(t, w, o, func(v *newer) error {
						_, err := v.Propose(ctx, longerProfile{"bob", ""})
						return errors.Join(err, v.Snapshot(ctx))
					}),
					runProfile(t, w, o, func(v *older) error {
						_, err := v.Propose(ctx, lenientProfile{"eve"})
						return errors.Join(err, v.Snapshot(ctx))
					}))
				if err != nil {
					t.Error(err)
				}
			})
		})
	}
}
