package browsertest

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
)

// firefoxPreferences has verbs for Marionette's port, pageHost and the directory of downloads.
const firefoxPreferences = `
user_pref("marionette.port", %s);
user_pref("network.dns.localDomains", %q);
user_pref("network.proxy.type", 0);
user_pref("browser.download.dir", %q);
user_pref("browser.download.folderList", 2);
user_pref("browser.download.alwaysOpenPanel", false);
user_pref("security.default_personal_cert", "Select Automatically");
`

// A marionette is a connection to Firefox's own protocol for WebDriver, which needs no further
// program. Each message is the length of a JSON text, a colon, and that text.
type marionette struct {
	conn    net.Conn
	replies *bufio.Reader
	current string // the handle of the tab that commands go to
}

// parameters contains the parameters of all commands that the tests use.
type parameters struct {
	URL    string `json:"url,omitempty"`
	Script string `json:"script,omitempty"`
	Handle string `json:"handle,omitempty"`
	Type   string `json:"type,omitempty"`
	Width  int    `json:"width,omitempty"`
	Height int    `json:"height,omitempty"`
}

func (m *marionette) receive() ([]byte, error) {
	var length int
	if _, err := fmt.Fscanf(m.replies, "%d:", &length); err != nil {
		return nil, err
	}
	message := make([]byte, length)
	_, err := io.ReadFull(m.replies, message)
	return message, err
}

// command performs a command of WebDriver, and returns its result.
func command[R any](m *marionette, name string, p parameters) (result R, err error) {
	encoded, _ := json.Marshal(p) // cannot fail for this type
	request := fmt.Sprintf(`[0,1,"WebDriver:%s",%s]`, name, encoded)
	_ = m.conn.SetDeadline(time.Now().Add(patience))
	if _, err := fmt.Fprintf(m.conn, "%d:%s", len(request), request); err != nil {
		return result, err
	}
	message, err := m.receive()
	if err != nil {
		return result, err
	}
	var reply [4]json.RawMessage // the type, the ID, the error and the result
	if err := json.Unmarshal(message, &reply); err != nil {
		return result, err
	}
	if string(reply[2]) != "null" {
		return result, fmt.Errorf("%s: %.300s", name, reply[2])
	}
	return result, json.Unmarshal(reply[3], &result)
}

type firefoxTab struct {
	*marionette
	handle string
}

func startFirefox(t *testing.T, p profile) tab {
	t.Helper()
	home, err := os.MkdirTemp("", "browsertest")
	must(t, err)
	t.Cleanup(func() { removeProfile(t, home) })
	if p.certs != "" {
		importCerts(t, p.certs, home)
	}
	address := proxytest.FreeAddress(t)
	_, port, _ := net.SplitHostPort(address)
	preferences := fmt.Appendf(nil, firefoxPreferences, port, pageHost, p.downloads)
	must(t, os.WriteFile(filepath.Join(home, "user.js"), preferences, 0o600))
	cmd := exec.Command("firefox-esr", "--headless", "--marionette", "--profile", home)
	cmd.Env = append(os.Environ(), "HOME="+home, "TMPDIR="+home)
	proctest.Start(t, "Firefox", cmd)

	m := &marionette{}
	poller.Until(t, "Firefox listens", func() bool {
		m.conn, err = net.Dial("tcp", address)
		return err == nil
	})
	t.Cleanup(func() { _ = m.conn.Close() })
	m.replies = bufio.NewReader(m.conn)
	_, err = m.receive() // the greeting
	must(t, err)
	_, err = command[json.RawMessage](m, "NewSession", parameters{})
	must(t, err)
	first, err := command[struct{ Value string }](m, "GetWindowHandle", parameters{})
	must(t, err)
	m.current = first.Value
	return firefoxTab{m, first.Value}
}

// inTab brings a tab to the front, and performs a command in it.
func inTab[R any](f firefoxTab, name string, p parameters) (result R, err error) {
	if f.current != f.handle {
		_, err := command[json.RawMessage](f.marionette, "SwitchToWindow",
			parameters{Handle: f.handle})
		if err != nil {
			return result, err
		}
		f.current = f.handle
	}
	return command[R](f.marionette, name, p)
}

func (f firefoxTab) navigate(url string) error {
	_, err := inTab[json.RawMessage](f, "Navigate", parameters{URL: url})
	return err
}

func (f firefoxTab) evaluate(expression string) (string, error) {
	result, err := inTab[struct{ Value string }](f, "ExecuteScript",
		parameters{Script: "return " + expression})
	return result.Value, err
}

// resize may leave the window wider, because Firefox's own controls need some room.
func (f firefoxTab) resize(width int) error {
	_, err := inTab[json.RawMessage](f, "SetWindowRect", parameters{Width: width, Height: 800})
	return err
}

func (f firefoxTab) screenshot() ([]byte, error) {
	result, err := inTab[struct{ Value []byte }](f, "TakeScreenshot", parameters{})
	return result.Value, err
}

func (f firefoxTab) another(inWindow bool) (tab, error) {
	p := parameters{Type: "tab"}
	if inWindow {
		p.Type = "window"
	}
	result, err := inTab[struct{ Handle string }](f, "NewWindow", p)
	return firefoxTab{f.marionette, result.Handle}, err
}

func (f firefoxTab) close() error {
	_, err := inTab[json.RawMessage](f, "CloseWindow", parameters{})
	return err
}
