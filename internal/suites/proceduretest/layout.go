package proceduretest

import (
	"fmt"
	"strings"
)

// A Layout has the settings of a site. Its paths are relative to the directory of a machine.
type Layout struct {
	Port, Service                           string
	Executable, ConfigDir, DataDir, TempDir string
}

var (
	// Usual is the layout of the shipped settings and units. The scripts run in the operator's
	// directory, without a file of settings, and get their variables from the environment.
	Usual = Layout{"7001", "app", "opt/app/app", "etc/app", "var/lib/app/data", "var/tmp"}
	// Unusual shares no value with Usual, and its paths mean something else to a shell. The scripts
	// run in another directory, get their variables as arguments, and have only BusyBox's tools.
	Unusual = Layout{
		"7443", "shop", "srv/my shop/bin/a;b", `srv/my shop/it's "$HOME"`,
		"srv/my shop/volume/raft *", "srv/my shop/`tmp`",
	}
)

// settings returns the operator's file settings.sh.
func (l Layout) settings() string {
	return fmt.Sprintf(
		"port=%s\nservice=%s\nexecutable=%s\nconfig_dir=%s\ndata_dir=%s\ntemp_dir=%s\n",
		l.Port, l.Service, Quote("/"+l.Executable), Quote("/"+l.ConfigDir), Quote("/"+l.DataDir),
		Quote("/"+l.TempDir))
}

// Adapt returns a word of a shipped unit, as an operator would edit it for a host of this layout.
func (l Layout) Adapt(word, host string) string {
	return strings.NewReplacer("%H", host, ":"+Usual.Port, ":"+l.Port,
		"/"+Usual.Executable, l.Executable, "/"+Usual.ConfigDir, l.ConfigDir,
		"/"+Usual.DataDir, l.DataDir, "/var/", "var/").Replace(word)
}

// Quote returns a text as one word of a shell.
func Quote(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }
