package raftctl

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
)

// lineMachine is the state machine of the group "lines" in remoting.zip. The snapshots and the
// backup have the lines "first" and "second", and the logs also have "third".
type lineMachine struct{ lines []string }

func (m *lineMachine) Apply(c raft.Command) ([]byte, error) {
	m.lines = append(m.lines, string(c.Data))
	return fmt.Append(nil, len(m.lines)), nil
}

func (m *lineMachine) Query([]byte) ([]byte, error) { return json.Marshal(m.lines) }

func (m *lineMachine) Snapshot() (raft.View, error) {
	state, err := json.Marshal(m.lines)
	return raft.BytesView(state), err
}

func (m *lineMachine) Restore(state io.Reader) error {
	return json.NewDecoder(state).Decode(&m.lines)
}

func openLines(t *testing.T, system *actor.ActorSystem, o raftactor.Options) *raftactor.Member {
	t.Helper()
	m, err := raftactor.OpenMachine(system, "lines", o,
		func() raft.Machine { return new(lineMachine) })
	must(t, err)
	t.Cleanup(func() { _ = m.Close(context.Background()) })
	return m
}

// expectLines adds the line "new" at the first member, and checks the state of each.
func expectLines(t *testing.T, want string, members ...*raftactor.Member) {
	t.Helper()
	added, err := members[0].Client().Propose(withDeadline(t), []byte("new"))
	must(t, err)
	for _, m := range members {
		got, err := m.Client().QueryLocal(withDeadline(t), nil, added.Index)
		if string(got.Data) != want || err != nil {
			t.Errorf("%v: got %s and %v, want %s", m.PID(), got.Data, err, want)
		}
	}
}

// Remoting would need the ports that are in the stores, so the members use the link.
func TestTheGoldenStoresOfRaftActorsAreReadWhole(t *testing.T) {
	simulate(t, func(t *testing.T) {
		archive := unpackGolden(t, "71bd5ad/remoting.zip", ".")
		var members []*raftactor.Member
		for _, p := range simtest.Of(t).Processes(3) {
			p.Options.Dir = fmt.Sprint(archive, "/", p.Options.ID)
			mustCtl(t, "wal", "verify", p.Options.Dir)
			members = append(members, openLines(t, p.System, p.Options))
		}
		expectLines(t, `["first","second","third","new"]`, members...)

		dir := t.TempDir()
		expectOutput(t, exitOK, "as of index 7", "restore", archive+"/backup", dir)
		expectLines(t, `["first","second","new"]`,
			openLines(t, newSystem(), raftactor.Options{Dir: dir}))
	})
}
