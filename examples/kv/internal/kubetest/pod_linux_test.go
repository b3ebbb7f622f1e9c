package kubetest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"sync"
	"syscall"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// restartPause is shorter than the kubelet's backoff, for which a test has no time.
const restartPause = 2 * time.Second

// A pod runs its containers one after the other, so only its last one may be a server.
type pod struct {
	*corev1.Pod // as it was at the start, without the sidecars
	sidecars    []corev1.Container
	node        *node
	link        link
	volumes     map[string]string // their directories, by name

	// stop begins a graceful end. kill ends the pod at once, and also ends stopping.
	stopping, killed context.Context
	stop, kill       context.CancelFunc
	ended            chan struct{}

	mu sync.Mutex
	// Guarded by mu.

	phase  corev1.PodPhase
	states map[string]corev1.ContainerState
	// running is the container that runs, and process is its command. Both may be nil.
	running *container
	process *os.Process
	// isReady is the result of the probes. A broken pod does not restart its container, and a lost
	// one reports nothing.
	isReady, isBroken, isLost bool
}

func newPod(n *node, object *corev1.Pod, l link, volumes map[string]string) *pod {
	object, sidecars := splitSidecars(object)
	p := &pod{
		Pod: object, sidecars: sidecars, node: n, link: l, volumes: volumes,
		phase: corev1.PodPending, states: map[string]corev1.ContainerState{},
		ended: make(chan struct{}),
	}
	p.killed, p.kill = context.WithCancel(context.Background())
	p.stopping, p.stop = context.WithCancel(p.killed)
	return p
}

func (p *pod) run() {
	defer close(p.ended)
	phase := corev1.PodSucceeded
	for _, spec := range slices.Concat(p.Spec.InitContainers, p.Spec.Containers) {
		if p.stopping.Err() != nil || p.runContainer(spec) != nil {
			phase = corev1.PodFailed
			break
		}
	}
	p.change(func() { p.phase = phase })
}

// runContainer runs a container, and restarts it as the pod's policy demands.
func (p *pod) runContainer(spec corev1.Container) error {
	from, exists := p.node.images[spec.Image]
	if !exists {
		p.setWaiting(spec, "ErrImagePull", "no image "+spec.Image)
		<-p.stopping.Done()
		return p.stopping.Err()
	}
	box, err := p.node.newContainer(p, spec, from)
	if err != nil {
		p.node.recordFailure(err)
		return err
	}
	if spec.Command == nil {
		spec.Command = []string{from.entrypoint}
	}
	for {
		err := p.runOnce(spec, box)
		if p.Spec.RestartPolicy == corev1.RestartPolicyNever || p.killed.Err() != nil {
			return err
		}
		isBroken := false
		p.change(func() { isBroken = p.isBroken })
		pause := time.After(restartPause)
		if isBroken {
			pause = nil
		} else if err != nil || p.stopping.Err() == nil {
			p.node.recordFailure(fmt.Errorf("%s has ended with %v", p.Name, err))
		}
		p.setWaiting(spec, "CrashLoopBackOff", "")
		select {
		case <-p.stopping.Done():
			return err
		case <-pause:
		}
	}
}

// runOnce runs the command of a container until it ends.
func (p *pod) runOnce(spec corev1.Container, box container) error {
	log, err := os.OpenFile(p.logFile(spec.Name), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	cmd := box.command(p.killed, spec.Command...)
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		return err
	}
	p.change(func() {
		p.running, p.process = &box, cmd.Process
		p.states[spec.Name] = corev1.ContainerState{
			Running: &corev1.ContainerStateRunning{StartedAt: metav1.Now()},
		}
		if spec.Name == p.Spec.Containers[0].Name {
			p.phase = corev1.PodRunning
		}
	})
	alive, exit := context.WithCancel(context.Background())
	var helpers sync.WaitGroup
	helpers.Go(func() { p.probeReadiness(alive, spec.ReadinessProbe) })
	helpers.Go(func() { p.signalStop(alive, spec.Lifecycle, cmd.Process) })
	err = cmd.Wait()
	exit()
	helpers.Wait()
	end := &corev1.ContainerStateTerminated{Reason: "Completed"}
	if err != nil {
		end.Reason, end.ExitCode = "Error", exitCode(err)
	}
	p.change(func() {
		p.running, p.process, p.isReady = nil, nil, false
		p.states[spec.Name] = corev1.ContainerState{Terminated: end}
	})
	return err
}

// signalStop waits for a graceful end, and then sends the signals of the kubelet.
func (p *pod) signalStop(alive context.Context, hooks *corev1.Lifecycle, process *os.Process) {
	select {
	case <-alive.Done():
		return
	case <-p.stopping.Done():
	}
	var pause time.Duration
	if hooks != nil {
		pause = time.Duration(hooks.PreStop.Sleep.Seconds) * time.Second
	}
	// An error of a signal means that the process has ended.
	if sleep(alive, pause) {
		_ = process.Signal(syscall.SIGTERM)
	}
	if sleep(alive, corev1.DefaultTerminationGracePeriodSeconds*time.Second-pause) {
		_ = process.Kill()
	}
}

func (p *pod) probeReadiness(alive context.Context, probe *corev1.Probe) {
	const failureThreshold = 3 // the default
	for failures := 0; probe != nil; {
		if !sleep(alive, time.Duration(probe.PeriodSeconds)*time.Second) {
			return
		}
		if p.passes(alive, probe) {
			failures = 0
			p.change(func() { p.isReady = true })
		} else if failures++; failures >= failureThreshold {
			p.change(func() { p.isReady = false })
		}
	}
}

// passes reports whether the pod passes one of its probes.
func (p *pod) passes(ctx context.Context, probe *corev1.Probe) bool {
	url := p.url(probe.HTTPGet.Port.String()) + probe.HTTPGet.Path
	request, _ := http.NewRequestWithContext(ctx, "GET", url, nil) // the URL is valid
	response, err := client.Do(request)
	if err != nil {
		return false
	}
	defer response.Body.Close()
	_, _ = io.Copy(io.Discard, response.Body) // so that the connection is used again
	return response.StatusCode == http.StatusOK
}

// status returns what the kubelet would report.
func (p *pod) status() corev1.PodStatus {
	p.mu.Lock()
	defer p.mu.Unlock()
	statuses := func(specs []corev1.Container) (all []corev1.ContainerStatus) {
		for _, c := range specs {
			all = append(all, corev1.ContainerStatus{
				Name: c.Name, Image: c.Image, State: p.states[c.Name], Ready: p.isReady,
			})
		}
		return all
	}
	ready := corev1.PodCondition{Type: corev1.PodReady, Status: corev1.ConditionFalse}
	if p.isLost {
		return corev1.PodStatus{Conditions: []corev1.PodCondition{ready}}
	}
	if p.isReady {
		ready.Status = corev1.ConditionTrue
	}
	status := corev1.PodStatus{
		Phase: p.phase, Conditions: []corev1.PodCondition{ready},
		InitContainerStatuses: statuses(p.Spec.InitContainers),
		ContainerStatuses:     statuses(p.Spec.Containers),
	}
	p.addSidecars(&status)
	return status
}

// serves reports whether the pod is ready, and is not stopping. A nil pod does not serve.
func (p *pod) serves() bool {
	return p != nil && p.stopping.Err() == nil &&
		p.status().Conditions[0].Status == corev1.ConditionTrue
}

// command returns a command that runs in the pod's running container.
func (p *pod) command(ctx context.Context, args ...string) (*exec.Cmd, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.running == nil {
		return nil, fmt.Errorf("no container of %s is running", p.Name)
	}
	return p.running.command(ctx, args...), nil
}

// crash kills the running container, which then stays down, as in a crash loop.
func (p *pod) crash() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.isBroken = true
	return p.process.Kill()
}

// lose imitates the loss of the pod's node. Its peers get no packet that would show them the loss.
func (p *pod) lose() error {
	p.change(func() { p.isLost = true })
	defer p.kill()
	return p.link.disconnect()
}

func (p *pod) setWaiting(spec corev1.Container, reason, message string) {
	waiting := &corev1.ContainerStateWaiting{Reason: reason, Message: message}
	p.change(func() { p.states[spec.Name] = corev1.ContainerState{Waiting: waiting} })
}

// change calls a function that accesses the guarded fields.
func (p *pod) change(f func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f()
}

// host returns the pod's name in DNS. Only the pods of a StatefulSet have a useful one.
func (p *pod) host() string { return p.Name + "." + p.Spec.Subdomain }

// url returns the URL of a named port.
func (p *pod) url(port string) string {
	ports := p.Spec.Containers[0].Ports
	i := slices.IndexFunc(ports, func(p corev1.ContainerPort) bool { return p.Name == port })
	return fmt.Sprint("http://", p.link.ip, ":", ports[i].ContainerPort)
}

func (p *pod) logFile(container string) string {
	return fmt.Sprintf("%s/logs/%s-%s-%s", p.node.dir, p.link.name, p.Name, container)
}

// exitCode returns the code for the error of a command.
func exitCode(err error) int32 {
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.Exited() {
		return int32(exit.ExitCode())
	}
	return 128 + int32(syscall.SIGKILL)
}

// sleep reports whether a duration has passed before the end of ctx.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}
