package kubetest

import (
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

const (
	syncPause   = 300 * time.Millisecond
	kubeletPort = "10250"
)

const nodeObject = `{
	"metadata": {"name": "node", "labels": {"kubernetes.io/hostname": "node"}},
	"status": {
		"capacity": {"cpu": "8", "memory": "16Gi", "pods": "100"},
		"addresses": [{"type": "InternalIP", "address": "` + gateway + `"}],
		"daemonEndpoints": {"kubeletEndpoint": {"Port": ` + kubeletPort + `}}
	}
}`

// A kubelet runs on a node the pods that the scheduler has bound to it, and reports their statuses.
// Only its own goroutine uses its fields.
type kubelet struct {
	node    *node
	storage storage
	started map[types.UID]*pod
	// reported has the last status of each pod, and warned the reason of its last warning.
	reported map[types.UID]corev1.PodStatus
	warned   map[types.UID]string
	// secrets has the stored version of each secret.
	secrets map[string]string
}

// startKubelet registers the node, and serves the API server until the test ends.
func startKubelet(t *testing.T, n *node) {
	k := &kubelet{
		node: n, storage: newStorage(t, n), started: map[types.UID]*pod{},
		reported: map[types.UID]corev1.PodStatus{}, warned: map[types.UID]string{},
		secrets: map[string]string{},
	}
	serveStreams(t, n)
	must(t, callAPI("POST", "/api/v1/nodes", json.RawMessage(nodeObject), nil))
	var loop sync.WaitGroup
	t.Cleanup(loop.Wait)
	loop.Go(func() {
		for sleep(t.Context(), syncPause) {
			if err := k.sync(); err != nil { // as when an object has just been deleted
				t.Logf("the kubelet will try again: %v", err)
			}
		}
	})
}

func (k *kubelet) sync() error {
	var pods corev1.PodList
	// The pods come first, so that the volumes are at least as new.
	err := callAPI("GET", namespace+"/pods?fieldSelector=spec.nodeName=node", nil, &pods)
	if err := errors.Join(err, k.storage.sync(), k.syncSecrets()); err != nil {
		return err
	}
	for uid, p := range k.started {
		if !slices.ContainsFunc(pods.Items, func(o corev1.Pod) bool { return o.UID == uid }) {
			k.node.remove(p)
			delete(k.started, uid)
		}
	}
	for _, object := range pods.Items {
		err = errors.Join(err, k.syncPod(&object))
	}
	return err
}

func (k *kubelet) syncSecrets() error {
	var secrets corev1.SecretList
	if err := callAPI("GET", namespace+"/secrets", nil, &secrets); err != nil {
		return err
	}
	for _, s := range secrets.Items {
		if k.secrets[s.Name] != s.ResourceVersion {
			k.node.recordFailure(k.node.storeSecret(s.Name, s.Data))
			k.secrets[s.Name] = s.ResourceVersion
		}
	}
	return nil
}

func (k *kubelet) syncPod(object *corev1.Pod) error {
	p, isDeleted := k.started[object.UID], object.DeletionTimestamp != nil
	if p == nil && isDeleted {
		return confirmEnd(object)
	}
	if p == nil {
		var err error
		if p, err = k.node.start(object); err != nil {
			return k.warn(object, "FailedMount", err.Error())
		}
		k.started[object.UID] = p
	}
	status := p.status()
	if err := k.report(object, status); err != nil || !isDeleted {
		return err
	}
	p.stop()
	// A lost pod has no phase, so it stays until it is deleted by force.
	if status.Phase == corev1.PodSucceeded || status.Phase == corev1.PodFailed {
		return confirmEnd(object)
	}
	return nil
}

// report sends a pod's status if it has changed, and warns of a missing image.
func (k *kubelet) report(object *corev1.Pod, status corev1.PodStatus) error {
	if reflect.DeepEqual(status, k.reported[object.UID]) {
		return nil
	}
	patch := map[string]any{"metadata": map[string]any{"uid": object.UID}, "status": status}
	if err := callAPI("PATCH", namespace+"/pods/"+object.Name+"/status", patch, nil); err != nil {
		return err
	}
	k.reported[object.UID] = status
	for _, c := range slices.Concat(status.InitContainerStatuses, status.ContainerStatuses) {
		if waiting := c.State.Waiting; waiting != nil && waiting.Reason == "ErrImagePull" {
			return k.warn(object, "Failed", waiting.Message)
		}
	}
	return nil
}

// warn creates an event about a pod, unless the last one had the same reason.
func (k *kubelet) warn(object *corev1.Pod, reason, message string) error {
	if k.warned[object.UID] == reason {
		return nil
	}
	k.warned[object.UID] = reason
	return callAPI("POST", namespace+"/events", corev1.Event{
		GenerateName: object.Name,
		InvolvedObject: corev1.ObjectReference{
			Kind: "Pod", Namespace: object.Namespace, Name: object.Name, UID: object.UID,
		},
		Type: corev1.EventTypeWarning, Reason: reason, Message: message,
		LastTimestamp: metav1.Now(),
	}, nil)
}

// confirmEnd completes the deletion of a pod that has no running container.
func confirmEnd(object *corev1.Pod) error {
	if *object.DeletionGracePeriodSeconds == 0 { // only a finalizer keeps it
		return nil
	}
	options := metav1.NewDeleteOptions(0)
	options.Preconditions = metav1.NewUIDPreconditions(string(object.UID))
	return callAPI("DELETE", namespace+"/pods/"+object.Name, options, nil)
}
