package resources

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/persist"
)

func TestAllSpellingsOfADirShareItsStore(t *testing.T) {
	system, root := actor.NewActorSystem(), t.TempDir()
	t.Chdir(root)
	first := "link/data"
	if runtime.GOOS == "windows" { // where a link needs a privilege
		first = "DATA"
	} else if err := os.Symlink(root, "link"); err != nil {
		t.Fatal(err)
	}
	var hosts []*Set
	for _, dir := range []string{first, "data", "./data/", filepath.Join(root, "data")} {
		res, err := Open(system, Config{Dir: dir, Logger: hclog.NewNullLogger()})
		if err != nil {
			t.Fatal(err)
		}
		hosts = append(hosts, res)
		if res.Store != hosts[0].Store {
			t.Errorf("%s has another store", dir)
		}
	}
	for i, res := range hosts {
		if err := errors.Join(res.Close(t.Context()), res.Close(t.Context())); err != nil {
			t.Fatal(err)
		}
		store, err := persist.Open("data", persist.Options{Logger: hclog.NewNullLogger()})
		if isLast := i == len(hosts)-1; isLast != (err == nil) {
			t.Errorf("opening the directory after %d of %d users: %v", i+1, len(hosts), err)
		}
		if err == nil {
			store.Close()
		}
	}
}
