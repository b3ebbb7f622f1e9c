package kubetest

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// workdir is the directory of an operator with other settings.
const workdir = "the shop's files"

const otherSettings = `name=shop
namespace=` + namespaceName + `
port=7443
manifests='its manifests'
data_dir=/data/shop
remote=offsite:shop
`

// Each script runs with another name, port, namespace and paths, and with only BusyBox's tools.
func TestOtherSettings(t *testing.T) {
	if !*every {
		t.Skip("the test needs -every, and the programs of Kubernetes")
	}
	needPrograms(t, append(kubernetesPrograms, "busybox")...)
	s, isInside := enter(t)
	if !isInside {
		return
	}
	o := newOperator(t, s)
	o.useOtherSettings()
	o.run("certify")
	o.run("install")
	o.put(o.pod("shop-1"), "apple", "red")

	manifest := o.path(workdir + "/its manifests/kubernetes.yaml")
	write(t, manifest, strings.Replace(read(t, manifest), "400MiB", "401MiB", 1))
	o.run("correct")
	o.run("deploy")
	o.expectMemoryLimit("401MiB")
	write(t, manifest, strings.Replace(read(t, manifest), "storage: 1Gi", "storage: 2Gi", 1))
	o.run("enlarge")
	o.run("grow")
	o.expectVoters(5)
	o.run("shrink")
	o.run("replace", "pods=shop-2")
	o.expectVoters(3)

	backup := o.backUp()
	o.run("offload", backup)
	o.put(o.pod("shop-1"), "after-the-backup", "lost")
	o.run("restore", backup)
	delete(o.values, "after-the-backup")
	o.run("start")
	o.expectVoters(3)
	o.expectNoKey("after-the-backup")
	o.run("recover", "survivor=shop-3", "outvoted=yes")
	o.run("start")
	o.expectVoters(3)
	o.clean(3)
	o.expectNoJob()
	o.expectAllUsed()
}

// useOtherSettings copies the manifests as the manual says, and takes away all that the defaults
// name.
func (o *operator) useOtherSettings() {
	name := regexp.MustCompile(`\bkv\b`)
	for _, pattern := range []string{"kubernetes.yaml", "backup.yaml", "jobs/*.yaml"} {
		for _, file := range o.glob(o.path("examples/kv/" + pattern)) {
			text := name.ReplaceAllString(read(o.t, file), "shop")
			text = strings.NewReplacer("7001", "7443", "image: shop:1", "image: kv:1").Replace(text)
			write(o.t, strings.Replace(file, "examples/kv", workdir+"/its manifests", 1), text)
		}
	}
	must(o.t, os.RemoveAll(o.path("examples")))
	write(o.t, o.path(workdir+"/settings.sh"), otherSettings)
	must(o.t, os.Rename(o.path("rclone.conf"), o.path(workdir+"/rclone.conf")))
	write(o.t, o.dir+"/kubeconfig", strings.Replace(kubeconfig, namespaceName, "default", 1))
	o.kubeconfig, o.name, o.arguments = o.dir+"/kubeconfig", "shop", []string{"workdir=" + workdir}

	o.tools = o.dir + "/busybox"
	must(o.t, os.Mkdir(o.tools, 0o700))
	run(o.t, "busybox", "--install", "-s", o.tools)
	for _, program := range []string{"bash", "kubectl", "rclone"} {
		file, err := exec.LookPath(program)
		must(o.t, err)
		must(o.t, os.Symlink(file, filepath.Join(o.tools, program)))
	}
}
