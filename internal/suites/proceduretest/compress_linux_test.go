package proceduretest_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/raftactor/internal/suites/proceduretest"
)

const (
	compress = "RAFTACTOR_COMPRESS=true"
	// keepNoLog makes a member that has missed a snapshot need it.
	keepNoLog = "RAFTACTOR_RETAIN_ENTRIES=-1"
	// The versions of snapshot files and backups.
	plainVersion, compressedVersion = 1, 2
)

// Release 0.6 has no compression. It gets plain bytes, takes compressed files for those of a newer
// version, and opens a store again after a snapshot without the option.
func TestMembersOfTwoReleasesShareAGroupWithCompression(t *testing.T) {
	const release = "bbe0dff5"
	g := newTills(t, release)
	g.programs.BuildAt(t, release, "oldctl", ".", "./cmd/raftctl")
	starts := []func(){
		func() { g.start(0, "new", keepNoLog, compress) },
		func() { g.start(1, "new", keepNoLog, compress) },
		func() { g.start(2, "old", keepNoLog) },
	}
	for _, start := range starts {
		start()
	}
	g.expectAgreement()
	for _, c := range []struct {
		from, to int
		want     byte
	}{{0, 2, plainVersion}, {2, 1, plainVersion}, {0, 1, compressedVersion}} {
		g.ask(c.from, "lead")
		g.processes[c.to].Kill()
		time.Sleep(3 * time.Second) // a leader keeps the entries for a member that it has just heard
		g.sell(c.from)
		g.ask(c.from, "snap")
		g.ask(3-c.from-c.to, "snap")
		starts[c.to]()
		g.expectAgreement()
		g.expectSnapshot(c.to, c.want)
	}

	plain, compressed := g.backUp("oldctl", plainVersion), g.backUp("raftctl", compressedVersion)
	g.expectOutput("is intact", g.ctl("oldctl", "verify", plain))
	g.expectOutput("is intact", g.ctl("raftctl", "verify", compressed))
	g.expectOutput("newer version", g.ctl("oldctl", "verify", compressed))
	g.expectOutput("newer version", g.ctl("oldctl", "restore", compressed, t.TempDir()))

	g.processes[1].Kill()
	g.expectOutput("newer version", g.ctl("oldctl", "wal", "verify", g.dirs[1]))
	g.expectOutput("newer version", g.ctl("oldctl", "wal", "repair", g.dirs[1], "--yes"))
	g.expectOutput("newer version", g.command(1, "old", "RAFTACTOR_HEAL=true"))
	g.expectSnapshot(1, compressedVersion)
	for _, k := range []int{1, 0} {
		g.start(k, "new")
		g.ask(k, "snap")
		g.expectSnapshot(k, plainVersion)
		g.start(k, "old")
		g.sell(k)
		g.expectAgreement()
	}
}

// compressAndGoBack gives each member a compressed snapshot before the script of the drill.
func compressAndGoBack(d *drill) {
	d.whileUpgraded("upgrade", func() {
		d.shell("echo " + compress + " >>env")
		for _, host := range d.Running() {
			d.shell("cp env " + proceduretest.Quote(d.Path(host, d.ConfigDir)))
		}
		d.Site.Run("restart")
		for _, host := range d.Running() {
			at := " --at " + host + ":$port"
			d.shell("set -e; for group in $(raftctl groups list" + at + "); do " +
				"raftctl snapshot --timeout 1m --group $group" + at + "; done")
			files, _ := filepath.Glob(d.Path(host, d.DataDir, "snapshots/*.snap"))
			isCompressed := func(file string) bool { return versionOf(file) == compressedVersion }
			if !slices.ContainsFunc(files, isCompressed) {
				d.Fatalf("%s has the snapshots %v, want compressed ones", host, files)
			}
		}
		justRun(d)
	})
}

func (g *tills) sell(k int) {
	g.ask(k, "sell")
	g.sold += 100
}

func (g *tills) ctl(name string, args ...string) *exec.Cmd {
	return exec.Command(g.programs.Path(name), args...)
}

// expectOutput runs a command, which may fail, but must not speak of damage.
func (g *tills) expectOutput(want string, cmd *exec.Cmd) {
	g.Helper()
	out, err := cmd.CombinedOutput()
	text := strings.NewReplacer(" 0 damaged places", "", " 0 corrupted places", "").
		Replace(string(out)) // releases up to 0.7 use the first word
	isCorrupted := strings.Contains(text, "damaged") || strings.Contains(text, "corrupted")
	if !strings.Contains(text, want) || isCorrupted {
		g.Fatalf("%v: got %v and\n%s\nwant %q", cmd.Args, err, out, want)
	}
}

// backUp returns a backup of the first member.
func (g *tills) backUp(ctl string, wantVersion byte) (file string) {
	g.Helper()
	file = filepath.Join(g.TempDir(), "backup")
	out, err := g.ctl(ctl, "backup", file, "--at", g.address(0), "--group", "till", "--insecure").
		CombinedOutput()
	if got := versionOf(file); err != nil || got != wantVersion {
		g.Fatalf("%s: got version %d, %v and\n%s\nwant version %d", ctl, got, err, out, wantVersion)
	}
	return file
}

// expectSnapshot waits until a member has only one snapshot, and checks its version.
func (g *tills) expectSnapshot(k int, wantVersion byte) {
	g.Helper()
	for end := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		files, _ := filepath.Glob(filepath.Join(g.dirs[k], "snapshots", "*.snap"))
		if len(files) == 1 && versionOf(files[0]) == wantVersion {
			return
		}
		if time.Now().After(end) {
			g.Fatalf("till %d has the snapshots %v, want one of version %d", k+1, files, wantVersion)
		}
	}
}

// versionOf returns zero unless a file is a snapshot or a backup.
func versionOf(name string) byte {
	const versionOffset = 8
	file, _ := os.ReadFile(name)
	if len(file) <= versionOffset {
		return 0
	}
	return file[versionOffset]
}
