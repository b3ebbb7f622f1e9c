package kubetest

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

// A node has volumes and secrets, and runs pods. It knows no API server, so that a test can use it
// with a [kubelet] or alone. It is safe for concurrent use.
type node struct {
	sandbox
	*network
	images map[string]image
	// lastID numbers the containers and the empty directories.
	lastID atomic.Int64

	mu sync.Mutex
	// Guarded by mu.

	pods map[string]*pod
	// claims has the directory of each claim's volume.
	claims map[string]string
	// failures are those of the node, and of containers that should have run or stopped in order.
	failures []error
}

func newNode(t *testing.T, s sandbox) *node {
	n := &node{
		sandbox: s, network: newNetwork(t), images: newImages(t, s),
		pods: map[string]*pod{}, claims: map[string]string{},
	}
	must(t, os.Mkdir(n.dir+"/logs", 0o700))
	t.Cleanup(func() {
		if !t.Failed() {
			return
		}
		if err := n.takeFailures(); err != nil {
			t.Logf("the failures of the node: %v", err)
		}
		logs, _ := filepath.Glob(n.dir + "/logs/*") // the pattern is valid
		for _, file := range logs {
			lines := strings.SplitAfter(read(t, file), "\n")
			t.Logf("%s:\n%s", filepath.Base(file), strings.Join(lines[max(0, len(lines)-15):], ""))
		}
	})
	return n
}

// start runs a pod. It fails if a volume is missing.
func (n *node) start(object *corev1.Pod) (*pod, error) {
	volumes := map[string]string{}
	for _, v := range object.Spec.Volumes {
		dir, err := n.prepareVolume(v, *object.Spec.SecurityContext.FSGroup)
		if err != nil {
			return nil, fmt.Errorf("volume %q: %w", v.Name, err)
		}
		volumes[v.Name] = dir
	}
	l, err := n.connect()
	if err != nil {
		return nil, err
	}
	p := newPod(n, object, l, volumes)
	n.setRecord(p.host(), l.ip)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.pods[p.Name] = p
	go p.run()
	return p, nil
}

// remove kills a pod if it still runs, and deletes its name.
func (n *node) remove(p *pod) {
	p.kill()
	<-p.ended
	n.recordFailure(p.link.disconnect())
	n.setRecord(p.host(), netip.Addr{})
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.pods, p.Name)
}

// pod returns the pod with a name, or nil.
func (n *node) pod(name string) *pod {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.pods[name]
}

func (n *node) recordFailure(err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if err != nil {
		n.failures = append(n.failures, err)
	}
}

// takeFailures returns the failures since its last call.
func (n *node) takeFailures() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	err := errors.Join(n.failures...)
	n.failures = nil
	return err
}
