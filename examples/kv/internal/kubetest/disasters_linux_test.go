package kubetest

import (
	"regexp"
	"slices"
	"strings"
	"syscall"
)

// rejectRestores makes mistakes, none of which may stop a pod or leave a Job.
func (o *operator) rejectRestores() {
	backup, pods := o.backUp(), o.members(3)
	reject := func(cause string, variables ...string) {
		o.t.Helper()
		o.expectFailure("restore", cause, variables...)
		o.expectUntouched(pods...)
		o.expectNoJob()
	}
	reject("is required", "backup=")
	reject("invalid backup", "backup=*")
	reject("directory not found", "backup=monday")

	offsite := o.dir + "/offsite/kv/"
	file := offsite + strings.TrimPrefix(backup, "backup=") + "/kv.backup"
	intact := read(o.t, file)
	write(o.t, file, strings.Repeat("x", len(intact)))
	reject("the magic number is wrong", backup)
	write(o.t, file, intact)

	undo := o.edit("jobs/verify.yaml", "image: kv:1", "image: kv:typo")
	reject("no image kv:typo", backup, "start_timeout=5")
	undo()
	undo = o.edit("jobs/verify.yaml", "runAsNonRoot: true", "runAsNonRoot: false")
	reject(`s: FailedCreate: `, backup, "start_timeout=5")
	undo()
	undo = o.edit("jobs/verify.yaml", "cpu: 100m", "cpu: 100")
	reject("Insufficient cpu", backup, "start_timeout=5")
	undo()

	o.kubectl("delete secret kv-rclone")
	reject("cannot start without secret/kv-rclone", backup)
	o.kubectl("create secret generic kv-rclone --from-file=rclone.conf")
}

// interruptRestores ends the script while the Job that would replace the data of kv-1 waits.
func (o *operator) interruptRestores() {
	backup := o.backUp()
	o.put(o.pod("kv-1"), "after-the-backup", "kept")
	undo := o.edit("jobs/restore.yaml", "image: rclone/rclone:1", "image: rclone/rclone:late")
	isWaiting := func() bool {
		const images = "get pod -l job-name=kv-rescue -o jsonpath={..initContainerStatuses..image}"
		return strings.Contains(o.kubectl(images), ":late")
	}
	for _, signal := range []syscall.Signal{syscall.SIGINT, syscall.SIGHUP} {
		o.interrupt("restore", signal, isWaiting, backup)
		o.expectNoJob()
	}
	o.expectFailure("correct", "first finish the restore")
	o.interrupt("restore", syscall.SIGKILL, isWaiting, backup)
	o.kubectl("get job kv-rescue")
	o.run("start")
	o.expectNoJob()
	o.expectVoters(3)

	o.interrupt("restore", syscall.SIGKILL, isWaiting, backup)
	undo()
	o.run("restore", backup)
	o.run("restore", backup)
	delete(o.values, "after-the-backup")
	o.startAndClean()
	o.expectNoKey("after-the-backup")
}

// restoreFivePods checks that no pod keeps the data of the old group.
func (o *operator) restoreFivePods() {
	o.run("grow")
	backup := o.backUp()
	o.put(o.pod("kv-5"), "after-the-backup", "lost")
	o.run("restore", backup)
	delete(o.values, "after-the-backup")
	o.run("start")
	o.run("grow")
	o.expectVoters(5)
	o.expectNoKey("after-the-backup")
	o.clean(5)
	o.run("shrink")
}

func (o *operator) recoverQuorum() {
	pods := o.members(3)
	o.expectFailure("recover", "the group works", "survivor=kv-2")
	o.expectFailure("recover", "not a founder", "survivor=kv-4")
	o.expectUntouched(pods...)

	survivor := o.loseQuorum()
	o.kubectl("wait pod -l app=kv --for=condition=Ready=false --timeout=5m")
	listing := o.kubectl("exec " + survivor.Name + " -- raftctl wal ls /data/kv")
	last := regexp.MustCompile(`entries=\S*-(\d+) .* lastTerm=(\d+)`).FindStringSubmatch(listing)
	if last == nil {
		o.t.Fatalf("got\n%swant the index and the term by which to compare survivors", listing)
	}
	variable := "survivor=" + survivor.Name
	undo := o.edit("jobs/check.yaml", "secretName: kv-certs", "secretName: kv-crets")
	o.expectFailure("recover", "cannot start without secret/kv-crets", variable)
	o.expectUntouched(survivor)
	undo()

	plan := regexp.MustCompile(`kv +1 of 3 +` + last[1] + ` +` + last[2] + ` `)
	if out := o.run("recover", variable); !plan.MatchString(out) {
		o.t.Errorf("got a plan without %v, which wal ls has shown", plan)
	}
	o.run("recover", variable)
	o.startAndClean()
}

// restoreOldImage begins as after a deployment that has stopped halfway.
func (o *operator) restoreOldImage() {
	backup := o.backUp()
	const noRollouts = `'{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}'`
	o.kubectl("patch statefulset kv -p " + noRollouts)
	o.kubectl("set image statefulset kv kv=kv:bad")
	o.run("restore", backup)
	o.startAndClean()
	o.run("deploy")
}

// recoverMinority keeps the state of one pod, although the others work.
func (o *operator) recoverMinority() {
	out := o.run("recover", "survivor=kv-3", "outvoted=yes")
	if !strings.Contains(out, "has a snapshot") {
		o.t.Error("the survivor has taken no snapshot")
	}
	o.startAndClean()
	o.backUp()
}

func (o *operator) startAndClean() {
	o.t.Helper()
	o.run("start")
	o.run("start")
	o.expectVoters(3)
	o.put(o.pod("kv-3"), "apple", "green")
	o.clean(3)
}

// clean deletes the former files of so many pods.
func (o *operator) clean(count int) {
	o.t.Helper()
	former := func() (dirs []string) {
		for _, p := range o.members(count) {
			dir := p.volumes["data"] + "/" + o.name
			dirs = slices.Concat(dirs, o.glob(dir+"/old-*"), o.glob(dir+"/aside-*"))
		}
		return dirs
	}
	before := former()
	o.run("clean")
	o.run("clean")
	if after := former(); len(before) == 0 || len(after) > 0 {
		o.t.Errorf("got the former files %q and then %q, want some and then none", before, after)
	}
}
