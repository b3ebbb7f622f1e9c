// Package browsertest opens the status page in a browser. The members are processes.
//
// The browser is Chromium, or Firefox with -firefox. The test of TLS needs openssl and NSS's
// certutil and pk12util. The slowest tests, and the one that needs HAProxy, run only with -long.
package browsertest

import (
	"flag"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"testing"
)

var (
	screenshots = flag.String("screenshots", "", "a directory for pictures of the pages")
	useFirefox  = flag.Bool("firefox", false, "use Firefox instead of Chromium")
	isLong      = flag.Bool("long", false, "also run the slowest tests, and the one with HAProxy")
)

func skipUnlessLong(t *testing.T) {
	if !*isLong {
		t.Skip("it needs -long")
	}
}

// pageHost is a name for the loopback address. Browsers treat localhost like HTTPS.
const pageHost = "page.test"

func pageURL(scheme, address string) string {
	_, port, _ := net.SplitHostPort(address)
	return fmt.Sprintf("%s://%s:%s/raft/", scheme, pageHost, port)
}

// A tab is a tab of Chromium or Firefox.
type tab interface {
	navigate(url string) error
	// evaluate returns the value of a JavaScript expression, which must be a string.
	evaluate(expression string) (string, error)
	resize(width int) error
	screenshot() ([]byte, error)
	// another opens a further tab in front of this one, or in a window of its own.
	another(inWindow bool) (tab, error)
	close() error
}

// A profile is the set-up of a new browser.
type profile struct {
	downloads string // a directory
	certs     string // the directory of writeCerts, or ""
}

// A browser shows one page.
type browser struct {
	*testing.T
	profile
	tab tab
}

// openPage waits for a process, and opens its page.
func openPage(t *testing.T, p *process) browser {
	t.Helper()
	p.await(t)
	return openURL(t, p.url(), "")
}

// openURL starts a browser. If certs names a directory, the browser has its client certificate.
func openURL(t *testing.T, url, certs string) browser {
	t.Helper()
	b := browser{T: t, profile: profile{t.TempDir(), certs}}
	if *useFirefox {
		b.tab = startFirefox(t, b.profile)
	} else {
		b.tab = startChromium(t, b.profile)
	}
	must(t, b.tab.resize(1200))
	must(t, b.tab.navigate(url))
	return b
}

// do runs JavaScript until it returns true.
func (b browser) do(what, script string) {
	b.Helper()
	// The way to another page causes errors.
	poller.Retry(b, func() error {
		result, err := b.tab.evaluate("String(Boolean(" + script + "))")
		if result == "true" {
			return nil
		}
		text, _ := b.tab.evaluate("document.body.innerText")
		return fmt.Errorf("%s: %v; the page shows\n%s", what, err, text)
	})
}

// expect waits until the first element that a selector finds has a text.
func (b browser) expect(selector, text string) {
	b.Helper()
	b.do(text, fmt.Sprintf("document.querySelector(%q)?.textContent.includes(%q)", selector, text))
}

// isOnTop is a function that reports whether the middle of an element is on the screen, uncovered.
const isOnTop = `(element => {
	const { x, y, width, height } = element.getClientRects()[0];
	return element.contains(document.elementFromPoint(x + width / 2, y + height / 2));
})`

// click waits until an element is visible, enabled and uncovered, and clicks it. That is one step,
// because each status can move the element away from a pointer.
func (b browser) click(selector string) {
	b.Helper()
	b.do("clicking "+selector, fmt.Sprintf(`(target => {
		target.scrollIntoView({ block: 'center' });
		if (target.disabled || !%s(target)) return false;
		target.focus();
		target.click();
		return true;
	})(document.querySelector(%q))`, isOnTop, selector))
}

// makeLeader selects a button that the page hides while its member does not answer.
const makeLeader = "button[aria-label^='Make leader']:not([hidden])"

func removeButton(id int) string { return fmt.Sprintf("[aria-label='Remove: member %d']", id) }

// expectNotice waits until a notice with a level and a text is on the screen.
func (b browser) expectNotice(level, text string) {
	b.Helper()
	b.do(level+": "+text, hasNotice(level, text))
}

func hasNotice(level, text string) string {
	return fmt.Sprintf(`[...document.querySelectorAll('.notice[data-level=%s]')]
		.some(notice => notice.textContent.includes(%q) && %s(notice))`, level, text, isOnTop)
}

// act clicks some buttons, and waits for a notice. A browser on a busy machine may give up before
// it has sent the action. act then tries again, as an operator would.
func (b browser) act(level, text string, buttons ...string) {
	b.Helper()
	const unsent = "document.querySelector('#notices').textContent.includes('other windows')"
	poller.Until(b.T, "sending the action", func() bool {
		for _, button := range buttons {
			b.click(button)
		}
		b.do(level+": "+text, hasNotice(level, text)+" || "+unsent)
		isUnsent, err := b.tab.evaluate("String(" + unsent + ")")
		must(b.T, err)
		return isUnsent == "false"
	})
}

// expectStale waits until the page claims nothing about the present, and offers no action.
func (b browser) expectStale() {
	b.Helper()
	b.expect("#verdict", "This process does not answer.")
	b.expect("#verdict", "This page is from")
	b.expect("title", "This process does not answer.")
	b.expect("#connection", "Disconnected")
	b.do("no active button",
		"!document.querySelector('#membership button:enabled, #confirm:enabled')")
	b.do("faded sections", `[...document.querySelectorAll('main > section:not(#verdict)')]
		.every(section => getComputedStyle(section).opacity < 1)`)
}

// awaitUpdates waits until the text of an element has changed twice.
func (b browser) awaitUpdates(selector string) {
	b.Helper()
	text := fmt.Sprintf("document.querySelector(%q).textContent", selector)
	for range 2 {
		b.do("the text of "+selector, "window.before = "+text)
		b.do("an update of "+selector, "window.before !== "+text)
	}
}

// expectSelectionToStay selects the text of an element, as a reader does to copy it, and checks the
// selection after some updates of the element changing.
func (b browser) expectSelectionToStay(selector, changing string) {
	b.Helper()
	element := fmt.Sprintf("document.querySelector(%q)", selector)
	b.do("selecting "+selector, fmt.Sprintf(`(({ firstChild: first, lastChild: last }) =>
		getSelection().setBaseAndExtent(first, 0, last, last.length) ?? true)(%s)`, element))
	b.awaitUpdates(changing)
	b.do("the same selection", "getSelection().toString().trim() === "+element+".textContent")
}

const phoneWidth = 360

// checkLayout checks that a phone and a desktop show the whole width.
func (b browser) checkLayout(name string) {
	b.Helper()
	for _, width := range []int{phoneWidth, 1200} {
		must(b.T, b.tab.resize(width))
		b.do("no wider than the screen",
			"document.documentElement.scrollWidth <= document.documentElement.clientWidth")
		b.photograph(fmt.Sprintf("%s-%d", name, width))
	}
}

// photograph saves a picture of the page, if -screenshots asks for that.
func (b browser) photograph(name string) {
	b.Helper()
	if *screenshots != "" {
		picture, err := b.tab.screenshot()
		must(b.T, err)
		must(b.T, os.WriteFile(filepath.Join(*screenshots, name+".png"), picture, 0o600))
	}
}
