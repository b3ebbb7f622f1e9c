package kubetest

import (
	"crypto/rand"
	"flag"
	"fmt"
	"maps"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
)

var every = flag.Bool("every", false, "run all scripts of the page, with a large state")

// The store outlasts the loss of its leader together with the name server. The page's scripts then
// bring it back from the loss of its quorum, and from a backup.
func TestTheScriptsOfThePage(t *testing.T) {
	s, isInside := enter(t)
	if !isInside {
		return
	}
	o := newOperator(newCluster(t, s))
	o.run("certify")
	o.run("install")
	o.put(o.pods["kv-1"], "apple", "red")
	if *every {
		o.fill()
		o.resize()
		o.replaceVolumes()
	}
	o.run("schedule")
	backup, backedUp := strings.TrimSpace(o.run("list")), maps.Clone(o.values)
	o.runBackupService()
	if *every {
		o.rotateBackups()
		o.makeMistakes()
	}
	o.loseQuorum(o.loseLeaderAndNameServer())

	o.run("restore", "backup="+backup)
	o.values = backedUp
	o.startAndClean()
	status, _ := o.request(o.pods["kv-2"], "GET", "failover", "")
	if status != http.StatusNotFound {
		t.Errorf("a key from after the backup: got the status %d, want 404", status)
	}
	if *every && len(o.unused) > 0 {
		t.Errorf("no test runs the scripts %v", slices.Sorted(maps.Keys(o.unused)))
	}
}

// fill gives the store a state of 100 MiB, and writes more than a volume can hold.
func (o *operator) fill() {
	const keys, valueBytes = 400, 256 << 10
	value := make([]byte, valueBytes)
	for n := range 11 * keys {
		_, _ = rand.Read(value) // it never fails
		o.put(o.pods[o.wanted()[n%3]], fmt.Sprint("large-", n%keys), string(value))
	}
}

// resize grows and shrinks the group twice, so that pods return with the IDs of removed members.
func (o *operator) resize() {
	for range 2 {
		o.run("grow")
		o.expectVoters(5)
		o.run("shrink")
		o.expectVoters(3)
		o.run("certify")
	}
}

// replaceVolumes replaces the volume of a running pod, and then that of a pod on a lost node.
func (o *operator) replaceVolumes() {
	before := o.claims["data-kv-3"]
	o.run("replace")
	if o.claims["data-kv-3"] == before {
		o.t.Error("kv-3 has kept its volume")
	}
	o.expectVoters(3)

	o.lose(o.pods["kv-3"])
	o.awaitWrite(o.pods["kv-1"], "replaced")
	o.scripts["replace"] = strings.Replace(o.scripts["replace"], "pod kv-3", "pod kv-3 --force", 1)
	o.run("replace")
	o.expectVoters(3)
}

// runBackupService runs the commands of the systemd service in the pod of the CronJob, whose
// variables have the addresses and the certificate for this cluster.
func (o *operator) runBackupService() {
	unit := read(o.t, example+"/systemd/app-backup.service")
	commands := regexp.MustCompile(`(?m)^ExecStart=(.*)$`).FindAllStringSubmatch(unit, -1)
	state := regexp.MustCompile(`(?m)^StateDirectory=(.*)$`).FindStringSubmatch(unit)[1]
	spec := o.cronJob.Spec.JobTemplate.Spec.Template.Spec.DeepCopy()
	for i, step := range []*corev1.Container{&spec.InitContainers[0], &spec.Containers[0]} {
		step.Command = strings.Fields(commands[i][1])
		step.VolumeMounts[0].MountPath = "/var/lib/" + state
	}
	spec.Volumes[0].VolumeSource = corev1.VolumeSource{EmptyDir: new(corev1.EmptyDirVolumeSource)}
	o.expectSuccess(o.runJob(*spec))
	uploaded := o.glob(o.dir + "/offsite/app/*")
	if len(uploaded) != 1 {
		o.t.Fatalf("got the uploads %q, want one", uploaded)
	}
	run(o.t, o.dir+"/bin/raftctl", "verify", uploaded[0])
}

// rotateBackups runs the CronJob for another week, after a run that has failed.
func (o *operator) rotateBackups() {
	dir := o.claims["kv-backups"].dir + "/kv/"
	write(o.t, dir+"2100-01-01T000000Z.incomplete-1/kv.backup", "")
	for range 7 {
		o.expectSuccess(o.runJob(o.cronJob.Spec.JobTemplate.Spec.Template.Spec))
	}
	kept, uploaded := o.glob(dir+"*Z"), o.glob(o.dir+"/offsite/kv/*")
	if len(kept) != 7 || len(uploaded) != 8 {
		o.t.Errorf("got %q and the uploads %q, want 7 and 8", kept, uploaded)
	}
}

// makeMistakes recovers a group that works, and restores a backup that does not exist.
func (o *operator) makeMistakes() {
	o.expectFailure("recover", "survivor=kv-2", "the group works")
	o.put(o.pods["kv-1"], "mistake", "harmless")
	o.expectFailure("restore", "backup=monday", "directory not found")
	o.run("start")
	o.expectVoters(3)
}

// loseLeaderAndNameServer returns the two other pods when both accept writes again.
func (o *operator) loseLeaderAndNameServer() (survivors []*pod) {
	members := o.raftctl(o.pods["kv-1"], "members list --group kv --json")
	for _, name := range o.wanted() {
		isLeader := strings.Contains(members, o.hostOf(name)+`:7001","voter":true,"leader":true`)
		if p := o.pods[name]; isLeader {
			o.setSilent(true)
			o.lose(p)
		} else {
			survivors = append(survivors, p)
		}
	}
	if len(survivors) != 2 {
		o.t.Fatalf("got the members\n%swant one leader", members)
	}
	began := time.Now()
	for _, p := range survivors {
		o.awaitWrite(p, "failover")
	}
	o.t.Logf("both survivors accept writes after %.1f s", time.Since(began).Seconds())
	o.setSilent(false)
	return survivors
}

// loseQuorum loses one of the last two pods, and recovers from the other, which has all writes.
func (o *operator) loseQuorum(last []*pod) {
	survivor := last[1]
	o.lose(last[0])
	eventually(o.t, "the survivor is not ready", func() bool { return !o.isReady(survivor) })
	if !o.probe(survivor, survivor.spec.Containers[0].LivenessProbe) {
		o.t.Error("the survivor is not live, so Kubernetes would restart it again and again")
	}
	entry := regexp.MustCompile(`index=\d+ +term=\d+`)
	if dump := o.raftctl(survivor, "wal dump /data/kv"); !entry.MatchString(dump) {
		o.t.Errorf("got the dump\n%swant entries by which to compare survivors", dump)
	}
	o.run("recover", "survivor="+survivor.name)
	o.startAndClean()
}

func (o *operator) startAndClean() {
	o.t.Helper()
	o.run("start")
	o.expectVoters(3)
	o.put(o.pods["kv-3"], "apple", "green")
	former := func() (dirs []string) {
		for _, name := range o.wanted() {
			dir := o.claims[o.claimOf(name)].dir
			dirs = slices.Concat(dirs, o.glob(dir+"/kv/old-*"), o.glob(dir+"/kv/aside-*"))
		}
		return dirs
	}
	before := former()
	o.run("clean")
	if after := former(); len(before) == 0 || len(after) > 0 {
		o.t.Errorf("got the former files %q and then %q, want some and then none", before, after)
	}
}

// awaitWrite repeats a write until a pod acknowledges it.
func (o *operator) awaitWrite(p *pod, key string) {
	o.t.Helper()
	eventually(o.t, p.name+" accepts a write", func() bool {
		status, _ := o.request(p, "PUT", key, "done")
		return status/100 == 2
	})
	o.values[key] = "done"
}

// expectVoters checks that the group has only these voters, and that they have all values.
func (o *operator) expectVoters(want int) {
	o.t.Helper()
	got := o.raftctl(o.pods["kv-1"], "members list --group kv --json")
	if strings.Count(got, `"voter":true`) != want || strings.Count(got, "\n") != want {
		o.t.Errorf("got the members\n%swant %d voters", got, want)
	}
	o.expectValues()
}

func (o *operator) expectFailure(script, variable, want string) {
	o.t.Helper()
	if out, err := o.try(script, variable); err == nil || !strings.Contains(out, want) {
		o.t.Fatalf("the script %q with %s: got %v, want a failure with %q", script, variable, err,
			want)
	}
}

func (o *operator) expectSuccess(j job) {
	o.t.Helper()
	if j.condition != batchv1.JobComplete {
		o.t.Fatalf("the Job has failed:\n%s", j.log)
	}
}

func (o *operator) glob(pattern string) []string {
	files, err := filepath.Glob(pattern)
	must(o.t, err)
	return files
}
