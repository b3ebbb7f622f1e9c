package kubetest

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

func (o *operator) deploy() {
	o.setMemoryLimit("401MiB")
	o.expectSnapshots(3)
	o.expectMemoryLimit("401MiB")
	o.setMemoryLimit("400MiB")
	o.expectSnapshots(0, "snapshot=no", "compare=no")
	o.expectMemoryLimit("400MiB")
}

// interruptDeployment ends the script while a pod stops, and rollouts are off.
func (o *operator) interruptDeployment() {
	pods := o.members(3)
	o.setMemoryLimit("404MiB")
	o.keepQuorum(func() {
		o.interrupt("deploy", syscall.SIGINT, func() bool { return pods[1].stopping.Err() != nil })
		if strings.Contains(o.run("deploy"), "delete pod/kv-2") {
			o.t.Error("the second run has not waited for kv-2, which was already stopping")
		}
	})
	o.expectMemoryLimit("404MiB")
}

// expectSnapshots deploys the manifest, and counts the snapshots that the script takes.
func (o *operator) expectSnapshots(want int, variables ...string) {
	o.keepQuorum(func() {
		if got := strings.Count(o.run("deploy", variables...), "has a snapshot"); got != want {
			o.t.Errorf("got %d snapshots, want %d", got, want)
		}
	})
}

// deployBesideACrashedPod needs the guard: the controller alone would stop kv-3 first.
func (o *operator) deployBesideACrashedPod() {
	pods := o.members(3)
	must(o.t, pods[1].crash())
	o.kubectl("wait pod/kv-2 --for=condition=Ready=false --timeout=5m")
	o.setMemoryLimit("402MiB")
	o.keepQuorum(func() {
		replacement := o.begin("replace", []string{"pods=kv-3"})
		o.expectFailure("deploy", "member 2 does not answer") // both wait for a minute
		if out, err := replacement.wait(); err == nil || !strings.Contains(out, "pods/kv-2") {
			o.t.Errorf("the script replace: got %v, want a failure that names kv-2", err)
		}
		o.expectUntouched(pods[0], pods[2])
		o.run("correct")
		o.run("deploy")
	})
	o.expectMemoryLimit("402MiB")
}

// deployWhileAllCrash first applies the correction as a hurried operator would, without the script.
func (o *operator) deployWhileAllCrash() {
	const apply = "apply -f examples/kv/kubernetes.yaml"
	awaitLimit := func(name, limit string) {
		poller.Until(o.t, name+" has "+limit, func() bool {
			return hasMemoryLimit(o.pod(name), limit)
		})
	}
	o.setMemoryLimit("invalid")
	o.kubectl(apply)
	awaitLimit("kv-3", "invalid")
	o.kubectl("delete pod kv-1 kv-2") // they return with the new template
	awaitLimit("kv-1", "invalid")
	awaitLimit("kv-2", "invalid")

	o.setMemoryLimit("403MiB")
	o.kubectl(apply)
	awaitLimit("kv-3", "403MiB")
	o.run("correct")
	if o.takeFailures() == nil {
		o.t.Error("no pod has crashed")
	}
	o.expectMemoryLimit("403MiB")
	pods := o.members(3)
	o.run("correct")
	o.run("deploy")
	o.expectUntouched(pods...)
}

// setMemoryLimit changes GOMEMLIMIT in the manifest. With an invalid value, each process crashes.
func (o *operator) setMemoryLimit(limit string) {
	file := o.path("examples/kv/kubernetes.yaml")
	setting := regexp.MustCompile(`(GOMEMLIMIT\s+value:) \w+`)
	write(o.t, file, setting.ReplaceAllString(read(o.t, file), "$1 "+limit))
}

func (o *operator) expectMemoryLimit(want string) {
	o.t.Helper()
	for _, p := range o.members(3) {
		if !hasMemoryLimit(p, want) {
			o.t.Errorf("%s lacks GOMEMLIMIT=%s", p.Name, want)
		}
	}
}

func hasMemoryLimit(p *pod, limit string) bool {
	return p != nil &&
		slices.Contains(environment(p.Pod, p.Spec.Containers[0]), "GOMEMLIMIT="+limit)
}

// keepQuorum checks that two of the three pods serve at all times during a function.
func (o *operator) keepQuorum(during func()) {
	var watcher sync.WaitGroup
	defer watcher.Wait()
	ctx, cancel := context.WithCancel(o.t.Context())
	defer cancel()
	watcher.Go(func() {
		for sleep(ctx, 50*time.Millisecond) {
			down := slices.DeleteFunc([]string{"kv-1", "kv-2", "kv-3"}, func(name string) bool {
				return o.pod(name).serves()
			})
			if len(down) > 1 {
				o.t.Errorf("the pods %v are down at the same time", down)
				return
			}
		}
	})
	during()
}
