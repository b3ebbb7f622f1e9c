package browsertest

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"strconv"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	"example.com/raftactor/admin"
)

// shardCount is the variable with the number of groups in a process.
const shardCount = "BROWSERTEST_SHARDS"

// runShards opens many groups. POST /toggle?group=NAME closes one, or opens it.
func runShards(address, count string) error {
	n, err := strconv.Atoi(count)
	if err != nil {
		return err
	}
	o, err := raftactor.OptionsFromEnv()
	if err != nil {
		return err
	}
	// Three such processes and a browser share one machine, which may be busy.
	o.Dir, o.InMemory, o.Limits.ElectionTimeout = "", true, 8*time.Second
	o.Limits.HeartbeatInterval = o.Limits.ElectionTimeout / 10
	quiet := actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
		return slog.New(slog.DiscardHandler)
	})
	system, shards := actor.NewActorSystem(quiet), make(chan map[string]*counter, 1)
	shards <- map[string]*counter{}
	toggle := func(name string) (err error) {
		open := <-shards
		defer func() { shards <- open }()
		if v := open[name]; v != nil {
			delete(open, name)
			return v.Close(context.Background())
		}
		open[name], err = raftactor.Open(system, name, o, add)
		return err
	}
	handler := admin.SystemHandler(admin.Options{Tables: leases}, system)
	for i := range n {
		if err := toggle(fmt.Sprint("shard-", i)); err != nil {
			return err
		}
	}
	http.Handle("/raft/", http.StripPrefix("/raft", handler))
	http.HandleFunc("POST /toggle", func(w http.ResponseWriter, r *http.Request) {
		if err := toggle(r.FormValue("group")); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
	return http.ListenAndServe(address, nil)
}

func leases(context.Context) []admin.Table {
	validity := fmt.Sprintf("valid for %d s", time.Now().Second())
	return []admin.Table{{
		Title: "Leases", Columns: []string{"Process", "Lease", "Shards"},
		Rows: []admin.Row{
			{Cells: []string{"db1:7001", validity, "512"}},
			{Cells: []string{"<img src=x>", "ended 2 s ago", "0"}, IsProblem: true},
		},
	}}
}

func (p *process) toggle(t *testing.T, group string) {
	t.Helper()
	response, err := http.Post("http://"+p.page+"/toggle?group="+group, "", nil)
	if err != nil {
		t.Fatal(err)
	}
	if response.Body.Close(); response.StatusCode != http.StatusOK {
		t.Fatalf("opening or closing %s: %s", group, response.Status)
	}
}

func (b browser) search(text string) {
	b.Helper()
	b.do("search", fmt.Sprintf(`(() => {
		const field = document.querySelector('#search');
		field.value = %q;
		return field.dispatchEvent(new Event('input'));
	})()`, text))
}

func (b browser) expectRows(count int) {
	b.Helper()
	b.do("rows", fmt.Sprint("document.querySelectorAll('#groups tr').length === ", count))
}

func TestOverviewOfAThousandGroups(t *testing.T) {
	processes := startGroup(t, shardCount+"=1000")
	b := openPage(t, processes[0])
	b.expect("#verdict", "All 1,000 groups work, and may lose 1 member.")
	b.expect("#groups tr:nth-child(3) a", "shard-2")
	b.expect("#leaders", "this process")
	b.checkLayout("good")
	b.click("#more")
	b.expect("#shown", "115 of 1,000")

	// The program's tables are text, with problems first.
	b.expect("#tables tbody tr.problem:first-child", "<img src=x>")
	b.do("no element from text", "!document.querySelector('img')")

	// The worst groups come first.
	processes[1].toggle(t, "shard-700")
	processes[2].toggle(t, "shard-700")
	processes[2].toggle(t, "shard-42")
	b.expect("#verdict", "1 of 1,000 groups does not work.")
	b.expect("#groups tr:nth-child(1)", "It needs 2 of its 3 voters")
	b.expect("#groups tr:nth-child(1) a", "shard-700")
	b.expect("#groups tr:nth-child(2)", "Member 3 does not answer.")
	b.search("")
	b.checkLayout("bad")
	b.click("#levels [data-level=warning]")
	b.expectRows(1)
	b.click("#levels [data-level='']")
	b.expectSelectionToStay("#groups tr:nth-child(2) .state small", "#checked")

	// A search leads to the page of a group, and is still there after the way back.
	b.search("no such group")
	b.expect("#shown", "No group matches.")
	b.search("SHARD-42")
	b.expectRows(11)
	b.click("#groups a")
	b.expect("tr[data-id='3']", "No answer")
	b.expect("#group", "shard-42")
	b.expect("#charts [aria-label=Proposals] .plot", "no data")
	b.expect("#charts [aria-label=Commits] .plot", "max 0")
	b.checkLayout("group")
	processes[0].toggle(t, "shard-42")
	b.expect("#verdict", "This process does not have the group.")
	b.expect("title", "This process does not have the group.")
	b.do("back", "!location.search || setTimeout(() => history.back())")
	b.expectRows(10)

	// Groups appear as they open.
	processes[0].toggle(t, "shard-700")
	for _, p := range processes {
		p.toggle(t, "shard-42-of-a-tenant-whose-name-is-far-wider-than-a-phone")
	}
	b.expectRows(11)
	processes[2].Kill()
	b.expect("#verdict", "999 groups")
	b.expect("#verdict", "Member 3 does not answer. Start it")
	b.checkLayout("warning")

	processes[0].Kill()
	b.expectStale()
}
