package browsertest

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	cdpbrowser "github.com/chromedp/cdproto/browser"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
)

// chromiumPreferences make Chromium choose a client certificate without a dialog.
const chromiumPreferences = `{"profile": {"content_settings": {"exceptions": {
	"auto_select_certificate": {"*,*": {"setting": {"filters": [{}]}}}
}}}}`

type chromiumTab struct {
	t   *testing.T
	ctx context.Context
}

func startChromium(t *testing.T, p profile) tab {
	t.Helper()
	home, err := os.MkdirTemp("", "browsertest")
	must(t, err)
	t.Cleanup(func() { removeProfile(t, home) })
	data := filepath.Join(home, "data")
	must(t, os.MkdirAll(filepath.Join(data, "Default"), 0o700))
	if p.certs != "" {
		importCerts(t, p.certs, filepath.Join(home, ".pki", "nssdb"))
		preferences := filepath.Join(data, "Default", "Preferences")
		must(t, os.WriteFile(preferences, []byte(chromiumPreferences), 0o600))
	}
	ctx, cancel := chromedp.NewContext(context.Background(), chromedp.WithAllocatorOptions(
		chromedp.NoSandbox, chromedp.DisableGPU, chromedp.StartTimeout(patience),
		chromedp.UserDataDir(data), chromedp.Env("HOME="+home),
		chromedp.Flag("no-proxy-server", true), chromedp.Flag("disable-component-update", true),
		chromedp.Flag("host-resolver-rules", "MAP "+pageHost+" 127.0.0.1, MAP * ~NOTFOUND")))
	t.Cleanup(cancel)
	first := chromiumTab{t, ctx}
	must(t, first.start())
	_, err = chromedp.CallBrowser(ctx, cdpbrowser.SetDownloadBehavior,
		cdpbrowser.SetDownloadBehaviorParams{Behavior: "allow", DownloadPath: p.downloads})
	must(t, err)
	return first
}

// removeProfile removes a directory to which the children of an ended browser may still write.
func removeProfile(t *testing.T, dir string) {
	poller.Until(t, "removing "+dir, func() bool { return os.RemoveAll(dir) == nil })
}

// start opens the tab. An exception in its page fails the test.
func (c chromiumTab) start() error {
	if err := chromedp.Do(c.ctx); err != nil {
		return err
	}
	return chromedp.Listen(c.ctx, func(event any) {
		if e, ok := event.(*runtime.EventExceptionThrown); ok {
			c.t.Errorf("the page has failed: %v", e.ExceptionDetails.Exception.Description)
		}
	})
}

func run[T any](c chromiumTab, action chromedp.Action[T]) (T, error) {
	ctx, cancel := context.WithTimeout(c.ctx, patience)
	defer cancel()
	return chromedp.Run(ctx, action)
}

func (c chromiumTab) navigate(url string) error {
	_, err := run(c, chromedp.Navigate(url))
	return err
}

func (c chromiumTab) evaluate(expression string) (string, error) {
	return run(c, chromedp.Evaluate[string](expression))
}

func (c chromiumTab) resize(width int) error {
	_, err := run(c, chromedp.EmulateViewport(int64(width), 800))
	return err
}

func (c chromiumTab) screenshot() ([]byte, error) { return run(c, chromedp.FullScreenshot(100)) }

func (c chromiumTab) another(inWindow bool) (tab, error) {
	ctx, cancel := chromedp.NewContext(c.ctx, chromedp.WithNewWindow(inWindow))
	c.t.Cleanup(cancel)
	other := chromiumTab{c.t, ctx}
	return other, other.start()
}

func (c chromiumTab) close() error { return chromedp.Cancel(c.ctx) }
