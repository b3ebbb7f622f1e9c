package kubetest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// rotateBackups runs the CronJob for another week, after a run that has failed.
func (o *operator) rotateBackups() {
	o.run("schedule")
	write(o.t, o.volumeOf("kv-backups")+"/kv/2100-01-01T000000Z.incomplete-1/kv.backup", "")
	for range 7 {
		o.runCronJob("kv-backup", "Complete")
	}
	kept, uploaded := o.keptBackups(), o.uploadedBackups()
	if len(kept) != 7 || len(uploaded) != 8 {
		o.t.Errorf("got %q and the uploads %q, want 7 and 8", kept, uploaded)
	}
	o.kubectl("wait cronjob/kv-backup --for=jsonpath={.status.lastSuccessfulTime} --timeout=5m")
}

// failBackups breaks the upload, and then fills the volume.
func (o *operator) failBackups() {
	const unknownRemote = "didn't find section in config file"
	const lastSuccess = "get cronjob kv-backup -o jsonpath={.status.lastSuccessfulTime}"
	o.run("schedule")
	write(o.t, o.path("rclone.conf"), strings.Replace(rcloneConfig, "offsite", "ofsite", 1))
	o.expectFailure("schedule", unknownRemote)
	o.expectNoJob()
	succeeded := o.kubectl(lastSuccess)
	if log := o.runCronJob("kv-backup", "Failed"); !strings.Contains(log, unknownRemote) {
		o.t.Errorf("got the log %q, want %q", log, unknownRemote)
	}

	kept, filler := o.keptBackups(), o.volumeOf("kv-backups")+"/filler"
	// Both commands end with an error when the volume is full.
	_ = exec.Command("sh", "-c", `fallocate -l 3G "$0"; cat /dev/zero >>"$0"`, filler).Run()
	write(o.t, o.path("rclone.conf"), rcloneConfig)
	out := o.expectFailure("schedule", "the volume of /backups/kv is full")
	if got := o.keptBackups(); !slices.Equal(got, kept) || !strings.Contains(out, kept[0]) {
		o.t.Errorf("got the backups %q, want %q, and the first one in the error", got, kept)
	}
	if got := o.kubectl(lastSuccess); got != succeeded {
		o.t.Errorf("got the last success %s after failures, want %s for the alert", got, succeeded)
	}
	o.runCronJob("kv-upload", "Complete")
	if newest := kept[len(kept)-1]; !slices.Contains(o.uploadedBackups(), newest) {
		o.t.Errorf("got the uploads %q, want %s among them", o.uploadedBackups(), newest)
	}

	for _, backup := range []string{kept[0], kept[0], kept[1]} {
		o.run("offload", "backup="+backup)
		run(o.t, o.dir+"/bin/raftctl", "verify", o.dir+"/offsite/kv/"+backup)
	}
	if got := o.keptBackups(); !slices.Equal(got, kept[2:]) {
		o.t.Errorf("got the backups %q, want %q", got, kept[2:])
	}
	o.run("schedule")
	must(o.t, os.Remove(filler))
	o.edit("backup.yaml", "storage: 2Gi", "storage: 3Gi")
	o.run("schedule")
	o.kubectl("wait pvc/kv-backups --for=jsonpath={.status.capacity.storage}=3Gi --timeout=5m")
}

// misspellOffload names a backup that does not exist, for which "rclone move" succeeds.
func (o *operator) misspellOffload() {
	backup, kept := o.backUp(), o.keptBackups()
	o.expectFailure("offload", "directory not found", strings.TrimSuffix(backup, "Z"))
	o.expectFailure("offload", "invalid backup", strings.TrimSuffix(backup, "Z")+"[Z]")
	if got := o.keptBackups(); !slices.Equal(got, kept) {
		o.t.Errorf("got the backups %q, want %q", got, kept)
	}
	o.run("offload", backup)
}

// runCronJob starts a run of a CronJob, awaits its condition, and then returns its log.
func (o *operator) runCronJob(name, condition string) string {
	o.t.Helper()
	job := fmt.Sprint(name, "-night-", o.lastID.Add(1))
	o.kubectl("create job " + job + " --from=cronjob/" + name)
	o.kubectl("wait job/" + job + " --for=condition=" + condition + " --timeout=5m")
	return o.kubectl("logs job/" + job + " --all-containers --ignore-errors")
}

// backUp takes a backup, and returns the variable that names it for the scripts.
func (o *operator) backUp() string {
	o.run("schedule")
	_, names, _ := strings.Cut(o.run("list"), "\n") // the first line is the step
	return "backup=" + slices.Max(strings.Fields(names))
}

func (o *operator) keptBackups() []string { return o.names(o.volumeOf("kv-backups") + "/kv/*Z") }

func (o *operator) uploadedBackups() []string { return o.names(o.dir + "/offsite/kv/*") }

func (o *operator) names(pattern string) (names []string) {
	for _, path := range o.glob(pattern) {
		names = append(names, filepath.Base(path))
	}
	return names
}
