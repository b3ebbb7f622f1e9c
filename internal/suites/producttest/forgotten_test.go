package producttest

import (
	"testing"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
	raftremote "example.com/raftactor/remote"
)

const wantsStorage = "set Dir (RAFTACTOR_DIR), or InMemory (RAFTACTOR_IN_MEMORY=true)"

func TestAMemberWithAnAddressRunsInMemoryOnlyOnPurpose(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Founder()
		o := p.Options
		o.InMemory = true
		_, err := raftactor.Open(p.System, "sum", o, addUp)
		expectError(t, err, "set Dir or InMemory, not both")

		o.Dir, o.InMemory = "", false
		_, err = raftactor.Open(p.System, "sum", o, addUp)
		expectError(t, err, wantsStorage)
		joiner := raftactor.Options{Address: p.Address, Join: w.Address(), Insecure: true}
		_, err = raftactor.Open(p.System, "sum", joiner, addUp)
		expectError(t, err, wantsStorage)

		o.InMemory = true
		addAll(t, closing(t)(raftactor.Open(p.System, "chosen", o, addUp)), 1)
		o.InMemory, o.Store = false, raft.NewMemoryStore()
		addAll(t, closing(t)(raftactor.Open(p.System, "stored", o, addUp)), 1)
	})
}

func TestAnEmptyEnvironmentIsNoChoiceOfMemory(t *testing.T) {
	t.Setenv("RAFTACTOR_DIR", "")
	forgotten, err := raftactor.OptionsFromEnv()
	must(t, err)
	t.Setenv("RAFTACTOR_IN_MEMORY", "true")
	chosen, err := raftactor.OptionsFromEnv()
	must(t, err)
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		_, err := raftactor.Open(w.System(), "sum", forgotten, addUp)
		expectError(t, err, wantsStorage)
		_, err = raftactor.OpenLocal(w.System(), "sum", 3, forgotten, addUp)
		expectError(t, err, wantsStorage)
		for _, o := range []raftactor.Options{chosen, {}} {
			addAll(t, closing(t)(raftactor.Open(w.System(), "sum", o, addUp)), 1)
		}
	})
}

func TestAnAddressAloneStartsOnlyAMemberWithData(t *testing.T) {
	const want = "no data and no group: set Join"
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Founder()
		v := openSum(t, p)[0]
		addAll(t, v, 7)
		must(t, v.Close(patient(t)))

		p.Options.Founders = ""
		_, err := raftactor.Open(p.System, "other", p.Options, addUp)
		expectError(t, err, want)
		if got := propose(t, openSum(t, p)[0], 0); got != 7 {
			t.Errorf("got the total %d, want 7", got)
		}

		other := w.Process()
		r, err := raftremote.Start(other.System,
			raftremote.Config{Listen: other.Address, Insecure: true})
		must(t, err)
		defer r.Stop(t.Context())
		_, err = raftactor.Open(other.System, "sum",
			raftactor.Options{Remote: r, Dir: other.Options.Dir}, addUp)
		expectError(t, err, want)
	})
}
