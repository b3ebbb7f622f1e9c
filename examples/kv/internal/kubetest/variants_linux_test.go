package kubetest

import (
	"path/filepath"
	"slices"
	"strings"
)

// The parts in this file change the example's manifests as users ordinarily do.

// deployWithStrategies adds, changes and removes updateStrategy. "kubectl apply" resets the field
// even for its removal, and the controller would then stop kv-3 while the script stops kv-1.
func (o *operator) deployWithStrategies() {
	const line = "  podManagementPolicy:"
	set := func(strategy string) (undo func()) {
		return o.edit("kubernetes.yaml", line, "  updateStrategy: "+strategy+"\n"+line)
	}
	unset := func(strategy string) {
		o.edit("kubernetes.yaml", "  updateStrategy: "+strategy+"\n", "")
	}
	const rolling = "{type: RollingUpdate, rollingUpdate: {partition: 0}}"
	set(rolling)
	o.deployMemoryLimit("405MiB")
	o.expectStrategy(`{"rollingUpdate":{"partition":0},"type":"RollingUpdate"}`)
	unset(rolling)
	o.deployMemoryLimit("406MiB")
	o.expectStrategy(`{"type":"RollingUpdate"}`)

	pods := o.members(3)
	undo := set("{type: OnDelete}")
	o.run("deploy")
	o.run("install")
	o.expectStrategy(`{"type":"OnDelete"}`)
	undo()
	o.run("correct")
	o.kubectl("apply -f examples/kv/kubernetes.yaml")
	o.expectStrategy(`{"type":"OnDelete"}`)
	o.run("deploy")

	undo = set("{rollingUpdate: {partition: 2}}")
	o.expectRefusal("remove the partition", "deploy", "correct", "restore backup=monday")
	undo()
	undo = set("{type: Rolling}")
	o.expectRefusal("updateStrategy", "deploy", "install")
	undo()
	o.expectUntouched(pods...)
}

// listASidecar puts a sidecar first into the manifest.
func (o *operator) listASidecar() {
	const line = "      containers:\n"
	backup := o.backUp()
	listed := line + "        - " + sidecar + "\n"
	o.edit("kubernetes.yaml", line, listed)
	o.deployMemoryLimit("407MiB")
	o.run("restore", backup)
	const images = "get statefulset kv -o jsonpath={..containers[*].image}"
	if got, want := o.kubectl(images), sidecarImage+" kv:1"; got != want {
		o.t.Fatalf("got the images %q, want %q", got, want)
	}
	o.startAndClean()
	o.edit("kubernetes.yaml", listed, line)
	o.deployMemoryLimit("400MiB")

	undo := o.edit("kubernetes.yaml", "- name: kv\n", "- name: store\n")
	o.expectRefusal("has no container kv", "deploy", "restore "+backup)
	undo()
}

// injectASidecar gives all new pods a sidecar, which also keeps a Job from ending.
func (o *operator) injectASidecar() {
	backup := o.backUp()
	stop := o.injectSidecars()
	o.deployMemoryLimit("408MiB")
	if !o.pod("kv-1").hasSidecar("proxy") {
		o.t.Fatal("kv-1 has no sidecar")
	}
	o.run("grow")
	o.run("shrink")
	o.expectRefusal("the injected container proxy", "restore start_timeout=5 "+backup)
	stop()
	o.deployMemoryLimit("400MiB")
}

// nameANamespace names a namespace in each kind of manifest. The context has a different one.
func (o *operator) nameANamespace() {
	const cause = "into the namespace 'default', but the scripts use '" + namespaceName + "'"
	backup := o.backUp()
	var all []string
	for _, file := range scripts(o.t) {
		all = append(all, filepath.Base(file))
	}
	all = slices.DeleteFunc(all, func(script string) bool { return script == "list" })
	for file, scripts := range map[string][]string{
		"kubernetes.yaml":     append(all, "deploy namespace="+namespaceName),
		"backup.yaml":         {"schedule"},
		"jobs/set-aside.yaml": {"restore " + backup},
	} {
		undo := o.edit(file, "\nmetadata:\n", "\nmetadata:\n  namespace: default\n")
		o.expectRefusal(cause, scripts...)
		o.run("list")
		undo()
	}
	const own = "\nmetadata:\n  namespace: " + namespaceName + "\n"
	undo := o.edit("kubernetes.yaml", "\nmetadata:\n", own)
	o.run("deploy")
	o.run("deploy", "namespace="+namespaceName)
	undo()
}

// otherWorkloads have the label of the example. No node suits their pod, so it never starts.
const otherWorkloads = `apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: kv-reports, labels: {app: kv}}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 100Mi}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: kv, namespace: default}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: kv, image: "web:1"}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: kv-cache}
spec:
  serviceName: cache
  replicas: 1
  selector: {matchLabels: {app: kv, role: cache}}
  template:
    metadata: {labels: {app: kv, role: cache}}
    spec:
      nodeSelector: {role: cache}
      securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
      containers: [` + sidecar + `]
---
`

// addWorkloads checks that the scripts apply other workloads, and otherwise leave them alone.
func (o *operator) addWorkloads() {
	backup, file := o.backUp(), o.path("examples/kv/kubernetes.yaml")
	write(o.t, file, otherWorkloads+read(o.t, file))
	o.run("deploy")
	o.kubectl("wait --for=create pod/kv-cache-0 --timeout=5m")
	const others = "get pod/kv-cache-0 pvc/kv-reports statefulset/kv-cache -o " +
		"'jsonpath={.items[*].metadata.uid} {..requests.storage} {..updateStrategy.type}'"
	before := o.kubectl(others)
	o.deployMemoryLimit("409MiB")
	o.run("correct")
	o.run("enlarge")
	o.run("replace", "pods=kv-3")
	o.run("restore", backup)
	o.startAndClean()
	if got := o.kubectl(others); got != before || !strings.HasSuffix(got, "RollingUpdate") {
		o.t.Errorf("got the other objects %q, want %q", got, before)
	}
	o.edit("kubernetes.yaml", otherWorkloads, "")
	o.kubectl("delete statefulset/kv-cache pvc/kv-reports")
	o.kubectl("-n default delete deployment/kv")
}

// deployMemoryLimit deploys a change, during which the group must keep its quorum.
func (o *operator) deployMemoryLimit(limit string) {
	o.t.Helper()
	o.setMemoryLimit(limit)
	o.keepQuorum(func() { o.run("deploy") })
	o.expectMemoryLimit(limit)
}

func (o *operator) expectStrategy(want string) {
	o.t.Helper()
	if got := o.kubectl("get statefulset kv -o jsonpath={.spec.updateStrategy}"); got != want {
		o.t.Errorf("got the strategy %s, want %s", got, want)
	}
}

// expectRefusal runs scripts that have to fail before their first change. Variables may follow the
// name of each script.
func (o *operator) expectRefusal(cause string, scripts ...string) {
	o.t.Helper()
	const generation = "get statefulset kv -o jsonpath={.metadata.generation}"
	pods, before := o.members(3), o.kubectl(generation)
	for _, script := range scripts {
		words := strings.Fields(script)
		o.expectFailure(words[0], cause, words[1:]...)
	}
	o.expectUntouched(pods...)
	if o.kubectl(generation) != before {
		o.t.Error("the StatefulSet has changed")
	}
}
