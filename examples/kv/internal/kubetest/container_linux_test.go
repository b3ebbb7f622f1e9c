package kubetest

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
)

// A container is the surroundings in which the commands of one container of a pod run.
type container struct {
	root, cgroup, user string
	link               link
	env                []string
}

// newContainer prepares a container of a pod. volumes has the directories of the pod's volumes.
func (c *cluster) newContainer(p *pod, spec corev1.Container, volumes map[string]string) container {
	c.containers++
	user := p.spec.SecurityContext
	box := container{
		root:   fmt.Sprint(c.dir, "/containers/", c.containers),
		cgroup: c.limitMemory(c.t, c.containers, spec.Resources.Limits.Memory().Value()),
		user:   fmt.Sprint(*user.RunAsUser, ":", *user.RunAsGroup),
		link:   p.link,
	}
	c.mount("root", box.root, "tmpfs", 0)
	c.mount("proc", box.root+"/proc", "proc", 0)
	c.mount(box.cgroup, box.root+box.cgroup, "", syscall.MS_BIND)
	c.mountFile(os.DevNull, box.root+os.DevNull)
	write(c.t, box.root+"/etc/resolv.conf", resolverSettings)
	box.env = append(c.unpackImage(spec.Image, box.root), c.environment(p.name, spec)...)
	for _, m := range spec.VolumeMounts {
		c.mount(volumes[m.Name], box.root+m.MountPath, "", syscall.MS_BIND)
	}
	must(c.t, syscall.Mount("", box.root, "", syscall.MS_REMOUNT|syscall.MS_RDONLY, ""))
	return box
}

// unpackImage puts the programs of an image into a root, and returns the image's variables.
func (c *cluster) unpackImage(image, root string) (env []string) {
	// Unlike the real images, these programs use the C library: static ones would double the
	// time for compiling. They still resolve names as static ones do.
	for _, dir := range []string{"/lib", "/lib64"} {
		if _, err := os.Stat(dir); err == nil {
			c.mount(dir, root+dir, "", syscall.MS_BIND)
		}
	}
	var programs []string
	switch env = []string{"GODEBUG=netdns=go"}; image {
	case "kv:1":
		programs = []string{c.dir + "/bin/kv", c.dir + "/bin/raftctl"}
		env = append(env, c.instruction(`ENV (.*)`))
	case "rclone/rclone:1":
		rclone, err := exec.LookPath("rclone")
		must(c.t, err)
		programs, env = []string{rclone}, append(env, "PATH=/")
	default:
		c.t.Fatalf("unknown image %q", image)
	}
	for _, program := range programs {
		c.mountFile(program, filepath.Join(root, filepath.Base(program)))
	}
	return env
}

// instruction returns the group of a pattern that matches a line of the Dockerfile.
func (c *cluster) instruction(pattern string) string {
	dockerfile := read(c.t, example+"/Dockerfile")
	found := regexp.MustCompile("(?m)^" + pattern + "$").FindStringSubmatch(dockerfile)
	if found == nil {
		c.t.Fatalf("the Dockerfile has no line %s", pattern)
	}
	return found[1]
}

// environment returns the variables of a container, as Kubernetes resolves them.
func (c *cluster) environment(pod string, spec corev1.Container) (env []string) {
	fields := map[string]string{
		"metadata.name": pod,
		"metadata.labels['" + appsv1.PodIndexLabel + "']": strings.TrimPrefix(pod, c.set.Name+"-"),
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

func (c *cluster) mount(source, dir, kind string, flags uintptr) {
	c.t.Helper()
	must(c.t, os.MkdirAll(dir, 0o755))
	if err := syscall.Mount(source, dir, kind, flags, ""); err != nil {
		c.t.Fatalf("mounting %q at %s: %v", source, dir, err)
	}
}

func (c *cluster) mountFile(source, file string) {
	c.t.Helper()
	write(c.t, file, "")
	must(c.t, syscall.Mount(source, file, "", syscall.MS_BIND, ""))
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
