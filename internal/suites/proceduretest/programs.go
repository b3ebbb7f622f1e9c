package proceduretest

import (
	"embed"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// LastRelease is the commit of the only release that runs beside this tree.
const LastRelease = "32080006"

// programsVariable has a directory of programs that are built already. Each site gets it.
const programsVariable = "PROCEDURETEST_PROGRAMS"

//go:embed standins
var standIns embed.FS

// Programs are the commands on the PATH of a site. A site has no network from which to fetch
// modules, so the test builds them before it enters one. In a site, the methods do nothing.
type Programs struct {
	dir     string
	isBuilt bool
}

// NewPrograms returns raftctl and the stand-ins, which last until the end of the test.
func NewPrograms(t *testing.T) Programs {
	t.Helper()
	if dir := os.Getenv(programsVariable); dir != "" {
		return Programs{dir: dir, isBuilt: true}
	}
	p := Programs{dir: t.TempDir()}
	scripts, err := fs.ReadDir(standIns, "standins")
	must(t, err)
	for _, script := range scripts {
		text, err := standIns.ReadFile("standins/" + script.Name())
		must(t, errors.Join(err, os.WriteFile(p.Path(script.Name()), text, 0o700)))
	}
	p.Build(t, "raftctl", ".", "./cmd/raftctl")
	return p
}

// BusyBox returns a directory with BusyBox's tools, and with bash and curl, which it lacks.
func BusyBox(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	if out, err := exec.Command("busybox", "--install", "-s", dir).CombinedOutput(); err != nil {
		t.Fatalf("the test needs busybox, which .ci/steps/programs installs: %v\n%s", err, out)
	}
	for _, name := range []string{"bash", "curl"} {
		if file, err := exec.LookPath(name); err == nil { // a script names a missing tool
			must(t, os.Symlink(file, filepath.Join(dir, name)))
		}
	}
	return dir
}

// Path returns the file of a program.
func (p Programs) Path(name string) string { return filepath.Join(p.dir, name) }

// Build adds a main package of the module in a directory of the checkout.
func (p Programs) Build(t *testing.T, name, module, pkg string) {
	t.Helper()
	if !p.isBuilt {
		p.build(t, name, filepath.Join(Root(t), module), pkg)
	}
}

// BuildVariant is Build with a value for the string variable "variant" of the main package.
func (p Programs) BuildVariant(t *testing.T, name, variant, module, pkg string) {
	t.Helper()
	if !p.isBuilt {
		p.build(t, name, filepath.Join(Root(t), module), pkg,
			"-ldflags=-w -X main.variant="+variant)
	}
}

// BuildAt is Build with today's source of the main package, and the rest as of a commit.
func (p Programs) BuildAt(t *testing.T, commit, name, module, pkg string) {
	t.Helper()
	if p.isBuilt {
		return
	}
	root, release := Root(t), t.TempDir()
	archive := filepath.Join(t.TempDir(), "release.tar")
	if out, err := exec.Command("git", "-C", root, "archive", "-o", archive, commit).
		CombinedOutput(); err != nil {
		t.Fatalf("reading %s, which needs a clone with the whole history: %v\n%s", commit, err, out)
	}
	must(t, exec.Command("tar", "-xf", archive, "-C", release).Run())
	source := filepath.Join(release, module, pkg)
	must(t, os.RemoveAll(source))
	must(t, os.CopyFS(source, os.DirFS(filepath.Join(root, module, pkg))))
	p.build(t, name, filepath.Join(release, module), pkg)
}

// build runs go build. Its flags override the usual ones.
func (p Programs) build(t *testing.T, name, dir, pkg string, flags ...string) {
	t.Helper()
	build := exec.Command("go", "-C", dir, "build", "-ldflags=-w", "-o", p.Path(name))
	build.Args = append(append(build.Args, flags...), pkg)
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("building %s: %v\n%s", name, err, out)
	}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
