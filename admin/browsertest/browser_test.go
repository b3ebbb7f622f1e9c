// Package browsertest opens the status page in Chromium. The members are processes.
package browsertest

import (
	"context"
	"flag"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"

	"example.com/raftactor"
	"example.com/raftactor/admin"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
)

// pageAddress is the variable with the address of the page. With it, this program is a member.
const pageAddress = "BROWSERTEST_PAGE"

// programVersion is the variable with the Options.Version of a member.
const programVersion = "BROWSERTEST_VERSION"

// patience limits each step. On a busy machine, 1,000 groups start slowly.
const patience = 3 * time.Minute

var screenshots = flag.String("screenshots", "", "a directory for pictures of the pages")

func TestMain(m *testing.M) {
	if address := os.Getenv(pageAddress); address != "" {
		if count := os.Getenv(shardCount); count != "" {
			panic(runShards(address, count))
		}
		panic(runMember(address))
	}
	os.Exit(m.Run())
}

type counter = raftactor.Value[int, int, int]

func add(sum *int, n int) (int, error) {
	*sum += n
	return *sum, nil
}

// runMember counts, and serves the page.
func runMember(address string) error {
	o, err := raftactor.OptionsFromEnv()
	if err != nil {
		return err
	}
	o.Limits.ElectionTimeout = 2 * time.Second // it also limits a transfer, on a busy machine

	_, _ = fmt.Sscan(os.Getenv(programVersion), &o.Version) // it stays 0 without the variable
	system := actor.NewActorSystem()
	sum, err := raftactor.Open(system, "counter", o, add)
	if err != nil {
		return err
	}
	go func() {
		for ; ; time.Sleep(10 * time.Millisecond) {
			_, _ = sum.Propose(context.Background(), 1)
		}
	}()
	anyone := func(*http.Request, string, admin.Action) bool { return true }
	handler := admin.Handler(admin.Options{Authorize: anyone, Tables: leases}, sum)
	http.Handle("/raft/", http.StripPrefix("/raft", handler))
	http.HandleFunc("POST /drain", func(_ http.ResponseWriter, r *http.Request) {
		_ = raftactor.Drain(r.Context(), system) // the page shows the result
	})
	return http.ListenAndServe(address, nil)
}

// A process is a member that can be killed and started again.
type process struct {
	page string // address
	env  []string
	*proctest.Process
}

func (p *process) start(t *testing.T) {
	t.Helper()
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), p.env...)
	p.Process = proctest.Start(t, p.page, cmd)
}

func startGroup(t *testing.T, env ...string) (processes [3]*process) {
	t.Helper()
	var founders []string
	for id := range 3 {
		founders = append(founders, fmt.Sprintf("%d=%s", id+1, proxytest.FreeAddress(t)))
	}
	for i := range processes {
		page := proxytest.FreeAddress(t)
		processes[i] = &process{page: page, env: []string{
			pageAddress + "=" + page, fmt.Sprint("RAFTACTOR_ID=", i+1), "RAFTACTOR_INSECURE=true",
			"RAFTACTOR_FOUNDERS=" + strings.Join(founders, ","), "RAFTACTOR_DIR=" + t.TempDir(),
		}}
		processes[i].env = append(processes[i].env, env...)
		processes[i].start(t)
	}
	return processes
}

// A browser shows one page.
type browser struct {
	*testing.T
	ctx context.Context
}

// do runs JavaScript until it returns true.
func (b browser) do(what, script string) {
	b.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, patience)
	defer cancel()
	// The way to another page causes errors. chromedp.Poll does not follow the way back.
	for ; ; time.Sleep(50 * time.Millisecond) {
		isTrue, err := chromedp.Run(ctx, chromedp.Evaluate[bool]("Boolean("+script+")"))
		if isTrue {
			return
		}
		if ctx.Err() != nil {
			text, _ := chromedp.Run(b.ctx, chromedp.Evaluate[string]("document.body.innerText"))
			b.Fatalf("%s: %v; the page shows\n%s", what, err, text)
		}
	}
}

// expect waits until the first element that a selector finds has a text.
func (b browser) expect(selector, text string) {
	b.Helper()
	b.do(text, fmt.Sprintf("document.querySelector(%q)?.textContent.includes(%q)", selector, text))
}

// click waits until an element is visible and uncovered, and clicks it. That is one step, because
// each status can move the element away from a pointer.
func (b browser) click(selector string) {
	b.Helper()
	b.do("clicking "+selector, fmt.Sprintf(`(target => {
		target.scrollIntoView({ block: 'center' });
		const { x, y, width, height } = target.getClientRects()[0];
		const isOnTop = target.contains(document.elementFromPoint(x + width / 2, y + height / 2));
		if (isOnTop) target.click();
		return isOnTop;
	})(document.querySelector(%q))`, selector))
}

// makeLeader selects a button that the page hides while its member does not answer.
const makeLeader = "button[aria-label^='Make leader']:not([hidden])"

// checkLayout checks that a phone and a desktop show the whole width.
func (b browser) checkLayout(name string) {
	b.Helper()
	for _, width := range []int64{360, 1200} {
		if err := chromedp.Do(b.ctx, chromedp.EmulateViewport(width, 900)); err != nil {
			b.Fatal(err)
		}
		b.do("no wider than the screen",
			fmt.Sprint("document.documentElement.scrollWidth <= ", width))
		if *screenshots == "" {
			continue
		}
		picture, err := chromedp.Run(b.ctx, chromedp.FullScreenshot(100))
		if err == nil {
			file := filepath.Join(*screenshots, fmt.Sprintf("%s-%d.png", name, width))
			err = os.WriteFile(file, picture, 0o600)
		}
		if err != nil {
			b.Fatal(err)
		}
	}
}

// openPage waits for a process, and opens its page.
func openPage(t *testing.T, p *process) browser {
	t.Helper()
	ctx, cancel := chromedp.NewContext(context.Background(),
		chromedp.WithAllocatorOptions(chromedp.NoSandbox, chromedp.Flag("no-proxy-server", true),
			chromedp.Flag("host-resolver-rules", "MAP page.test "+p.page)))
	t.Cleanup(cancel)
	if err := chromedp.Do(ctx, chromedp.EmulateViewport(1200, 900)); err != nil {
		t.Fatal(err)
	}
	if err := chromedp.Listen(ctx, func(event any) {
		if e, ok := event.(*runtime.EventExceptionThrown); ok {
			t.Errorf("the page has failed: %v", e.ExceptionDetails.Exception.Description)
		}
	}); err != nil {
		t.Fatal(err)
	}
	for range 1200 {
		time.Sleep(50 * time.Millisecond)
		if response, err := http.Get("http://" + p.page + "/raft/readyz"); err == nil {
			response.Body.Close()
			break
		}
	}
	// Browsers treat localhost like HTTPS, so the page gets another name.
	if err := chromedp.Do(ctx, chromedp.Navigate("http://page.test/raft/")); err != nil {
		t.Fatal(err)
	}
	return browser{t, ctx}
}

func TestPage(t *testing.T) {
	processes := startGroup(t)
	b, home := openPage(t, processes[0]), "http://"+processes[0].page+"/raft/"
	b.expect("#verdict", "The group works, and may lose 1 member.")
	b.expect("#events", "leader changed")
	b.do("commits", "parseInt(document.querySelector('#charts strong')?.textContent) > 0")

	processes[2].Kill()
	b.expect("#verdict", "The group works, but may lose no more members.")
	b.expect("#verdict", "Member 3 does not answer.")
	b.expect("tr[data-id='3']", "No answer")
	processes[2].start(t)
	b.expect("#verdict", "The group works, and may lose 1 member.")

	// The page stays after a download, and its buttons make a leader.
	b.click("#backup button")
	b.click(makeLeader)
	b.expect("dialog[open]", "Writes pause")
	b.click("#confirm")
	b.expect("#notice", "leads.")

	// Text from the group is no HTML.
	response, err := http.Post(home+"members?id=9&address="+url.QueryEscape("<img>:1"), "", nil)
	if err != nil {
		t.Fatal(err)
	}
	response.Body.Close()
	b.expect("tr[data-id='9']", "<img>:1")
	b.do("no element from text", "!document.querySelector('img')")

	b.expect("#tables", "Leases")
	b.checkLayout("single")

	processes[0].Kill()
	b.expect("#verdict", "This process does not answer.")
	b.expect("#connection", "Disconnected")
	processes[0].start(t)
	b.expect("#connection", "Live")
}

func TestThePageShowsTheVersionsOfACanary(t *testing.T) {
	processes := startGroup(t)
	b := openPage(t, processes[0])
	b.expect("#columns", "Fsync")
	b.expect("tr[data-id='3']", "release")
	b.do("no versions without a reason", `document.querySelector('#oldest').hidden &&
		!document.querySelector('#members').textContent.includes('version')`)

	processes[2].Kill()
	processes[2].env = append(processes[2].env, programVersion+"=2")
	processes[2].start(t)
	b.expect("tr[data-id='3']", "version\u00a02")
	b.expect("#oldest:not([hidden])", "Oldest version that can still start: 0")
}

func TestThePageExplainsWhoLeads(t *testing.T) {
	processes := startGroup(t)
	for k, priority := range map[int]string{0: "10", 1: "never"} {
		processes[k].Kill()
		processes[k].env = append(processes[k].env, "RAFTACTOR_PRIORITY="+priority)
		processes[k].start(t)
	}
	b := openPage(t, processes[2])
	b.expect("tr[data-id='1'][data-role=Leader]", "priority\u00a010")
	b.expect("tr[data-id='2']", "never leads")
	b.do("no notes without a reason", `!/placed|unfit/.test(
		document.querySelector('#members').textContent) &&
		!document.querySelector("tr[data-id='3']").textContent.includes('priority')`)

	b.click("tr[data-id='3'] " + makeLeader)
	b.click("#confirm")
	b.expect("tr[data-id='3'][data-role=Leader]", "placed by an operator")

	response, err := http.Post("http://"+processes[0].page+"/drain", "", nil)
	if err != nil {
		t.Fatal(err)
	}
	response.Body.Close()
	b.expect("tr[data-id='1']", "unfit to lead: its process is drained")
	b.checkLayout("leaders")
}
