package kubetest

import (
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// A cluster stands in for Kubernetes, with one StatefulSet and one CronJob. Only the test's
// goroutine uses it, so a change is complete when its method returns.
type cluster struct {
	t *testing.T
	sandbox
	*network

	set     *appsv1.StatefulSet
	cronJob *batchv1.CronJob
	// publishesNames: the pods have names in DNS before they are ready.
	publishesNames bool
	pods           map[string]*pod // of the StatefulSet
	jobs           map[string]job
	claims         map[string]*claim
	containers     int // counts all that have existed
}

type pod struct {
	name string
	spec corev1.PodSpec
	link link

	// Only a pod of the StatefulSet has these fields.

	container container
	process   *exec.Cmd
	ended     chan error
	isLost    bool
}

// A job has ended.
type job struct {
	log       string
	condition batchv1.JobConditionType
}

type claim struct {
	dir string
	// isDeleted: the claim ends with its pod.
	isDeleted bool
}

func newCluster(t *testing.T, s sandbox) *cluster {
	c := &cluster{
		t: t, sandbox: s, network: newNetwork(t),
		pods: map[string]*pod{}, jobs: map[string]job{}, claims: map[string]*claim{},
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the pods' log:\n%s", read(t, c.dir+"/pods.log"))
		}
	})
	write(t, c.dir+"/pods.log", "")
	return c
}

func (c *cluster) apply(object metav1.Object) {
	switch o := object.(type) {
	case *corev1.Secret:
		for name, data := range o.Data {
			file := c.dir + "/secrets/" + o.Name + "/" + name
			write(c.t, file+".new", string(data))
			must(c.t, os.Rename(file+".new", file))
		}
	case *corev1.Service:
		isHeadless := o.Spec.ClusterIP == corev1.ClusterIPNone
		c.publishesNames = c.publishesNames || isHeadless && o.Spec.PublishNotReadyAddresses
	case *corev1.PersistentVolumeClaim:
		c.provision(o.Name, o.Spec)
	case *appsv1.StatefulSet:
		c.set = o
		c.reconcile()
	case *batchv1.CronJob:
		c.cronJob = o
	case *batchv1.Job:
		if _, exists := c.jobs[o.Name]; exists {
			c.t.Fatalf("the Job %s exists already", o.Name)
		}
		c.jobs[o.Name] = c.runJob(o.Spec.Template.Spec)
	}
}

// provision gives a claim a file system, unless it has one.
func (c *cluster) provision(name string, spec corev1.PersistentVolumeClaimSpec) {
	if c.claims[name] != nil {
		return
	}
	dir, err := os.MkdirTemp(c.dir, name)
	must(c.t, err)
	run(c.t, "sh", "-ec", `truncate -s $1 "$0.ext4"
		mkfs.ext4 -q -m 0 -E lazy_journal_init "$0.ext4"
		mount -o loop,noinit_itable "$0.ext4" "$0"
		rm "$0.ext4"`, dir, fmt.Sprint(spec.Resources.Requests.Storage().Value()))
	c.claims[name] = &claim{dir: dir}
}

// volumes returns the directories of a pod's volumes, by name.
func (c *cluster) volumes(spec corev1.PodSpec) map[string]string {
	dirs := map[string]string{}
	for _, v := range spec.Volumes {
		switch {
		case v.Secret != nil:
			dirs[v.Name] = c.dir + "/secrets/" + v.Secret.SecretName
			continue
		case v.EmptyDir != nil:
			dirs[v.Name] = fmt.Sprint(c.dir, "/empty-", c.containers, v.Name)
			must(c.t, os.Mkdir(dirs[v.Name], 0o700))
		case c.claims[v.PersistentVolumeClaim.ClaimName] == nil:
			c.t.Fatalf("the claim %s does not exist", v.PersistentVolumeClaim.ClaimName)
		default:
			dirs[v.Name] = c.claims[v.PersistentVolumeClaim.ClaimName].dir
		}
		must(c.t, os.Chown(dirs[v.Name], 0, int(*spec.SecurityContext.FSGroup)))
		must(c.t, os.Chmod(dirs[v.Name], 0o775|os.ModeSetgid))
	}
	return dirs
}

// runJob runs the containers of a pod in their order, until one fails.
func (c *cluster) runJob(spec corev1.PodSpec) job {
	p, volumes, log := &pod{spec: spec, link: c.connect()}, c.volumes(spec), ""
	for _, step := range slices.Concat(spec.InitContainers, spec.Containers) {
		cmd := c.newContainer(p, step, volumes).command(c.t.Context(), step.Command...)
		out, err := cmd.CombinedOutput()
		if log += string(out); err != nil {
			return job{fmt.Sprintf("%s%s: %v\n", log, step.Name, err), batchv1.JobFailed}
		}
	}
	return job{log, batchv1.JobComplete}
}

// wanted returns the names of the pods that the StatefulSet should have.
func (c *cluster) wanted() (names []string) {
	for i := range *c.set.Spec.Replicas {
		names = append(names, fmt.Sprint(c.set.Name, "-", c.set.Spec.Ordinals.Start+i))
	}
	return names
}

// reconcile stops and starts pods until the StatefulSet has those that it should have. A pod on a
// lost node stays, because no kubelet confirms its end.
func (c *cluster) reconcile() {
	var surplus []*pod
	for name, p := range c.pods {
		if !slices.Contains(c.wanted(), name) && !p.isLost {
			surplus = append(surplus, p)
		}
	}
	c.stop(surplus...)
	for _, name := range c.wanted() {
		if c.pods[name] == nil {
			c.start(name)
		}
	}
}

func (c *cluster) start(name string) {
	p := &pod{name: name, spec: *c.set.Spec.Template.Spec.DeepCopy(), link: c.connect()}
	template := c.set.Spec.VolumeClaimTemplates[0]
	c.provision(c.claimOf(name), template.Spec)
	volume := corev1.Volume{Name: template.Name}
	volume.PersistentVolumeClaim = &corev1.PersistentVolumeClaimVolumeSource{
		ClaimName: c.claimOf(name),
	}
	p.spec.Volumes = append(p.spec.Volumes, volume)
	p.container = c.newContainer(p, p.spec.Containers[0], c.volumes(p.spec))

	log, err := os.OpenFile(c.dir+"/pods.log", os.O_WRONLY|os.O_APPEND, 0)
	must(c.t, err)
	defer log.Close()
	p.process = p.container.command(c.t.Context(), c.instruction(`ENTRYPOINT \["(.*)"\]`))
	p.ended = make(chan error, 1)
	p.process.Stderr = log
	must(c.t, p.process.Start())
	go func() { p.ended <- p.process.Wait() }()
	c.pods[name] = p
	if c.publishesNames {
		c.setRecord(c.hostOf(name), p.link.ip)
	}
}

func (c *cluster) claimOf(pod string) string {
	return c.set.Spec.VolumeClaimTemplates[0].Name + "-" + pod
}

func (c *cluster) hostOf(pod string) string { return pod + "." + c.set.Spec.ServiceName }

// stop ends pods gracefully, all at the same time.
func (c *cluster) stop(pods ...*pod) {
	began := time.Now()
	for _, p := range pods {
		pause := time.Duration(p.spec.Containers[0].Lifecycle.PreStop.Sleep.Seconds) * time.Second
		time.Sleep(pause - time.Since(began))
		must(c.t, p.process.Process.Signal(syscall.SIGTERM))
	}
	const grace = corev1.DefaultTerminationGracePeriodSeconds * time.Second
	deadline := time.After(grace - time.Since(began))
	for _, p := range pods {
		select {
		case err := <-p.ended:
			if err != nil {
				c.t.Errorf("%s has stopped with %v", p.name, err)
			}
		case <-deadline:
			c.t.Fatalf("%s has not stopped within its grace period", p.name)
		}
		c.forget(p)
	}
}

// lose takes the node of a pod away. Its peers get no packet that would show them the loss.
func (c *cluster) lose(p *pod) {
	c.disconnect(p.link)
	must(c.t, p.process.Process.Kill())
	<-p.ended
	p.isLost = true
}

// forget deletes a pod whose process has ended.
func (c *cluster) forget(p *pod) {
	c.disconnect(p.link)
	c.setRecord(c.hostOf(p.name), netip.Addr{})
	delete(c.pods, p.name)
	if name := c.claimOf(p.name); c.claims[name].isDeleted {
		delete(c.claims, name)
	}
}

func (c *cluster) isReady(p *pod) bool {
	return !p.isLost && c.probe(p, p.spec.Containers[0].ReadinessProbe)
}

// probe reports whether a pod passes one of its probes. It ends the test if the pod has ended.
func (c *cluster) probe(p *pod, probe *corev1.Probe) bool {
	select {
	case err := <-p.ended:
		c.t.Fatalf("%s has ended by itself: %v", p.name, err)
	default:
	}
	response, err := client.Get(p.url(probe.HTTPGet.Port.String()) + probe.HTTPGet.Path)
	if err != nil {
		return false
	}
	defer response.Body.Close()
	_, _ = io.Copy(io.Discard, response.Body) // so that the connection is used again
	return response.StatusCode == http.StatusOK
}

// url returns the URL of a named port.
func (p *pod) url(port string) string {
	ports := p.spec.Containers[0].Ports
	i := slices.IndexFunc(ports, func(p corev1.ContainerPort) bool { return p.Name == port })
	return fmt.Sprint("http://", p.link.ip, ":", ports[i].ContainerPort)
}
