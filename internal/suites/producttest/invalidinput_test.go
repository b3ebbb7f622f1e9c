package producttest

import (
	"encoding/json"
	"errors"
	"math"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
)

// A jsonCodec fails at NaN, and changes invalid UTF-8.
type jsonCodec struct{}

func (jsonCodec) Marshal(v any) ([]byte, error)      { return json.Marshal(v) }
func (jsonCodec) Unmarshal(data []byte, v any) error { return json.Unmarshal(data, v) }

func withCodec(codec raftactor.Codec) func([]*simtest.Process) {
	return func(processes []*simtest.Process) {
		for _, p := range processes {
			p.Options.Codec = codec
		}
	}
}

var (
	unencodable = []numbered{{Padding: "t\xff"}, {Float: math.NaN()}}
	numberOf    = raftactor.NewQuery("number of", func(_ *[]int, c numbered) (int, error) {
		return c.N, nil
	})
)

func forEachCodecAndSender(t *testing.T, test func(*testing.T, *listGroup, int)) {
	for name, codec := range map[string]raftactor.Codec{"default": nil, "own": jsonCodec{}} {
		t.Run(name, func(t *testing.T) { forEachSender(t, withCodec(codec), test) })
	}
}

func expectAllToMatch(t *testing.T, byCall map[string]error, targets ...error) {
	t.Helper()
	for call, err := range byCall {
		for _, target := range targets {
			if !errors.Is(err, target) {
				t.Errorf("%s: got %v, want %v", call, err, target)
			}
		}
	}
}

func TestACommandThatCannotBeEncodedIsInvalid(t *testing.T) {
	forEachCodecAndSender(t, func(t *testing.T, g *listGroup, sender int) {
		v, p := g.values[sender], g.processes[sender]
		leaderships := make(chan *raftactor.Leadership[numbered, string], 1)
		stop, err := g.values[0].WhileLeading(
			func(l *raftactor.Leadership[numbered, string]) *actor.Props {
				leaderships <- l
				return actor.PropsFromFunc(func(actor.Context) {})
			})
		must(t, err)
		defer stop()
		leadership := <-leaderships
		for _, c := range unencodable {
			got := map[string]error{
				"Ask":            <-askInNewActor(p.System, v.Ask, c),
				"Leadership.Ask": <-askInNewActor(g.processes[0].System, leadership.Ask, c),
			}
			_, got["Propose"] = v.Propose(patient(t), c)
			_, got["Submit"] = v.Submit(patient(t), c).Result()
			_, got["Leadership.Propose"] = leadership.Propose(patient(t), c)
			expectAllToMatch(t, got, raft.ErrInvalid, raft.ErrNotApplied)
			_, err := raftactor.Messages[numbered, string]{Codec: p.Options.Codec}.Propose(c)
			expectAllToMatch(t, map[string]error{"Messages": err}, raft.ErrInvalid)
		}
		_, err = v.Propose(patient(t), numbered{Needs: 9}) // a client checks this itself
		expectAllToMatch(t, map[string]error{"MinVersion": err}, raft.ErrInvalid, raft.ErrNotApplied)
	})
}

func TestAnArgumentThatCannotBeEncodedIsInvalid(t *testing.T) {
	forEachCodecAndSender(t, func(t *testing.T, g *listGroup, sender int) {
		v := g.values[sender]
		for _, c := range unencodable {
			asked := make(chan error, 2)
			newProbe(g.processes[sender].System).do(func(ctx actor.Context) {
				numberOf.Ask(ctx, v, c, func(_ int, err error) { asked <- err })
				numberOf.AskLocal(ctx, v, c, 0, func(_ int, _ uint64, err error) { asked <- err })
			})
			got := map[string]error{"Ask": <-asked, "AskLocal": <-asked}
			_, got["Get"] = numberOf.Get(patient(t), v, c)
			_, _, got["GetLocal"] = numberOf.GetLocal(patient(t), v, c, 0)
			_, _, got["GetWithCursor"] = numberOf.GetWithCursor(patient(t), v, c)
			for _, err := range numberOf.Watch(patient(t), v, c) {
				got["Watch"] = err
				break
			}
			expectAllToMatch(t, got, raft.ErrInvalid)
		}
	})
}
