package browsertest

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"
)

// expectNoRemoval checks that the group still has member 3 after a further action. The page would
// have sent an earlier request before that action.
func (b browser) expectNoRemoval() {
	b.Helper()
	b.act("good", "was saved.", "#snapshot")
	b.awaitUpdates("tr[data-id='1'] [data-name='Log position']")
	b.expectWhole()
}

// setClock moves the clock of the page.
func (b browser) setClock(offset time.Duration) {
	b.Helper()
	b.do("setting the clock", fmt.Sprintf(`(real => window.Date = class extends real {
		constructor(...time) { super(...(time.length ? time : [Date.now()])); }
		static now() { return real.now() + %d; }
	})(window.realDate ??= window.Date)`, offset.Milliseconds()))
}

// The process freezes at the worst moment: between the page's check and its request. That request
// then waits in the socket, and nothing closes its connection.
func TestARequestInTheSocketOfAFrozenProcessExpires(t *testing.T) {
	skipUnlessLong(t)
	t.Parallel()
	p := startGroup(t)[0]
	p.await(t)
	replies := make(chan string, 1)
	freeze := func(_ http.ResponseWriter, r *http.Request) {
		p.freeze(t)
		replies <- forward(r, p)
	}
	b := openURL(t, startProxy(t, p, "DELETE /raft/members", freeze), "")
	b.expectWhole()
	b.setClock(time.Hour)
	b.act("bad", "Member 3 may or may not have been removed.", removeButton(3), "#confirm")
	p.Resume()
	if got := <-replies; !strings.Contains(got, "after its deadline") {
		t.Errorf("got %q, want a request after its deadline", got)
	}
	b.setClock(-time.Hour)
	b.expectNoRemoval()
}

// forward sends a request to a process, and returns the text of its reply or of an error.
func forward(r *http.Request, p *process) string {
	request, err := http.NewRequest(r.Method, "http://"+p.page+r.RequestURI, nil)
	if err != nil {
		return err.Error()
	}
	response, err := (&http.Client{Timeout: patience}).Do(request)
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body) // a part of the text fails the test
	return string(body)
}

func TestAFrozenProcessGetsNoAction(t *testing.T) {
	t.Parallel()
	p := startGroup(t)[0]
	b := openPage(t, p)
	b.expectWhole()
	b.click(removeButton(3))
	// On a busy machine, the page may go stale before the test clicks. So the test presses both
	// buttons as the page was before.
	p.freeze(t)
	b.do("confirming and backing up", `['#confirm', '#backup'].every(selector =>
		Object.assign(document.querySelector(selector), { disabled: false }).click() ?? true)`)
	b.expectNotice("bad", "Member 3 was not removed. This process does not answer")
	b.expectNotice("bad", "The backup was not downloaded. This process does not answer")
	b.expectStale()
	b.checkLayout("stale")
	p.Resume()
	b.expectNoRemoval()
	b.expectNoDownload()
}

// openMore opens the page in further tabs or windows, and returns them.
func (b browser) openMore(url string, count int, inWindow bool) (opened []browser) {
	b.Helper()
	for range count {
		var err error
		b.tab, err = b.tab.another(inWindow)
		must(b.T, err)
		must(b.T, b.tab.navigate(url))
		b.expect("#connection", "Live")
		opened = append(opened, b)
	}
	return opened
}

// Over HTTP/1.1, a browser has six connections to a server.
func TestAnActionHasAResultInTheSixthTabAndAnErrorInTheSixthWindow(t *testing.T) {
	skipUnlessLong(t)
	t.Parallel()
	p := startGroup(t)[0]
	tabs := openPage(t, p).openMore(p.url(), 5, false)
	b := tabs[4]
	b.act("good", "was saved.", "#snapshot")

	windows := b.openMore(p.url(), 5, true)
	b.click(removeButton(3))
	b.click("#confirm")
	b.expectNotice("bad", "Member 3 was not removed.")
	b.expectNotice("bad", "other windows of this page")
	must(t, windows[4].tab.close())
	b.expectNoRemoval()
}
