package page

import (
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"strings"
)

// Origin returns the paragraph below a table, which states how its figures were measured. commit
// may be empty.
func Origin(command string, m Machine, commit string) string {
	origin := fmt.Sprintf("`%s` on %v", command, m)
	if commit != "" {
		origin += "; commit " + commit
	}
	return Wrap(origin + ".")
}

// A Machine is the host of a run.
type Machine struct {
	CPU        string
	Cores      int
	Kernel     string
	FileSystem string
	Go         string
}

func (m Machine) String() string {
	return fmt.Sprintf("%s, %d cores; %s; %s; %s", m.CPU, m.Cores, m.Kernel, m.FileSystem, m.Go)
}

// DescribeMachine returns this host, with the file system of dir.
func DescribeMachine(dir string) Machine {
	m := Machine{
		CPU: runtime.GOARCH, Cores: runtime.GOMAXPROCS(0), Kernel: runtime.GOOS,
		FileSystem: FileSystem(dir), Go: runtime.Version(),
	}
	if text, err := os.ReadFile("/proc/cpuinfo"); err == nil {
		for line := range strings.Lines(string(text)) {
			name, value, found := strings.Cut(line, ":")
			if found && strings.TrimSpace(name) == "model name" {
				m.CPU = strings.TrimSpace(value)
				break
			}
		}
	}
	if text, err := os.ReadFile("/proc/sys/kernel/osrelease"); err == nil {
		m.Kernel = "Linux " + strings.TrimSpace(string(text))
	}
	return m
}

// BuiltCommit names the commit of this program, or returns "" if the build has not recorded it.
// go build records it, and go run does so with -buildvcs=true.
func BuiltCommit() (commit string) {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return ""
	}
	settings := map[string]string{}
	for _, s := range info.Settings {
		settings[s.Key] = s.Value
	}
	commit = fmt.Sprintf("%.8s", settings["vcs.revision"])
	if settings["vcs.modified"] == "true" {
		return commit + " with changes"
	}
	return commit
}
