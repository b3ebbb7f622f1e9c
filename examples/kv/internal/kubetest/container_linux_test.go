package kubetest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
)

// An image has programs, which a container finds in its root.
type image struct {
	programs, env []string
	entrypoint    string
}

// A container is the surroundings in which the commands of one container of a pod run.
type container struct {
	root, cgroup, user string
	link               link
	env                []string
}

// newImages returns the images that a node can pull, by name.
func newImages(t *testing.T, s sandbox) map[string]image {
	dockerfile := read(t, example+"/Dockerfile")
	instruction := func(pattern string) string {
		found := regexp.MustCompile("(?m)^" + pattern + "$").FindStringSubmatch(dockerfile)
		if found == nil {
			t.Fatalf("the Dockerfile has no line %s", pattern)
		}
		return found[1]
	}
	rclone, err := exec.LookPath("rclone")
	must(t, err)
	return map[string]image{
		"kv:1": {
			programs:   []string{s.dir + "/bin/kv", s.dir + "/bin/raftctl"},
			env:        []string{instruction(`ENV (.*)`)},
			entrypoint: instruction(`ENTRYPOINT \["(.*)"\]`),
		},
		"rclone/rclone:1": {programs: []string{rclone}, env: []string{"PATH=/"}},
	}
}

// newContainer prepares a container of a pod.
func (n *node) newContainer(p *pod, spec corev1.Container, from image) (container, error) {
	id, user := n.lastID.Add(1), p.Spec.SecurityContext
	cgroup, err := n.limitMemory(id, spec.Resources.Limits.Memory().Value())
	if err != nil {
		return container{}, err
	}
	box := container{
		root: fmt.Sprint(n.dir, "/containers/", id), cgroup: cgroup, link: p.link,
		user: fmt.Sprint(*user.RunAsUser, ":", *user.RunAsGroup),
		env:  slices.Concat([]string{"GODEBUG=netdns=go"}, from.env, environment(p.Pod, spec)),
	}
	// A child of another goroutine would inherit an open file until its exec, and the root could
	// then not become read-only.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	errs := []error{
		mount("root", box.root, "tmpfs", 0),
		mount("proc", box.root+"/proc", "proc", 0),
		mount(cgroup, box.root+cgroup, "", syscall.MS_BIND),
		mountFile(os.DevNull, box.root+os.DevNull),
		writeFile(box.root+"/etc/resolv.conf", resolverSettings),
	}
	// Unlike the real images, these programs use the C library: static ones would double the
	// time for compiling. With GODEBUG, they still resolve names as static ones do.
	for _, dir := range []string{"/lib", "/lib64"} {
		if _, err := os.Stat(dir); err == nil {
			errs = append(errs, mount(dir, box.root+dir, "", syscall.MS_BIND))
		}
	}
	for _, program := range from.programs {
		errs = append(errs, mountFile(program, filepath.Join(box.root, filepath.Base(program))))
	}
	for _, m := range spec.VolumeMounts {
		errs = append(errs, mount(p.volumes[m.Name], box.root+m.MountPath, "", syscall.MS_BIND))
	}
	errs = append(errs, mount("", box.root, "", syscall.MS_REMOUNT|syscall.MS_RDONLY))
	return box, errors.Join(errs...)
}

// command returns a command that runs in the container. Each step replaces the one before it, so
// that signals reach the program.
func (box container) command(ctx context.Context, args ...string) *exec.Cmd {
	chroot, _ := exec.LookPath("chroot") // enter has found it
	return exec.CommandContext(ctx, "sh", slices.Concat(
		[]string{"-c", `echo 0 >"$0/cgroup.procs" && exec "$@"`, box.cgroup},
		[]string{"nsenter", "--net=/run/netns/" + box.link.name, "env", "-i"}, box.env,
		[]string{chroot, "--userspec=" + box.user, box.root}, args)...)
}

// environment returns the variables of a container, as the kubelet resolves them.
func environment(object *corev1.Pod, spec corev1.Container) (env []string) {
	fields := map[string]string{
		"metadata.name": object.Name,
		"metadata.labels['" + appsv1.PodIndexLabel + "']": object.Labels[appsv1.PodIndexLabel],
	}
	var references []string
	for _, v := range spec.Env {
		value := strings.NewReplacer(references...).Replace(v.Value)
		if v.ValueFrom != nil {
			value = fields[v.ValueFrom.FieldRef.FieldPath]
		}
		env, references = append(env, v.Name+"="+value), append(references, "$("+v.Name+")", value)
	}
	return env
}

func mount(source, dir, kind string, flags uintptr) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	if err := syscall.Mount(source, dir, kind, flags, ""); err != nil {
		return fmt.Errorf("mounting %q at %s: %w", source, dir, err)
	}
	return nil
}

func mountFile(source, file string) error {
	if err := writeFile(file, ""); err != nil {
		return err
	}
	return syscall.Mount(source, file, "", syscall.MS_BIND, "")
}
