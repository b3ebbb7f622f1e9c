package kubetest

import (
	"encoding/json"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"

	admissionv1 "k8s.io/api/admission/v1"
	registrationv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
)

// sidecarImage stands for the proxy of a service mesh. The node starts no process for it. It
// reports that the container runs until its pod stops, and finds no command in it.
const sidecarImage = "proxy:2"

const sidecar = `{"name": "proxy", "image": "` + sidecarImage + `", "securityContext": ` +
	`{"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}}}`

// splitSidecars returns a copy of a pod without its sidecars, and the sidecars.
func splitSidecars(object *corev1.Pod) (rest *corev1.Pod, sidecars []corev1.Container) {
	rest = object.DeepCopy()
	rest.Spec.Containers = nil
	for _, c := range object.Spec.Containers {
		if c.Image == sidecarImage {
			sidecars = append(sidecars, c)
		} else {
			rest.Spec.Containers = append(rest.Spec.Containers, c)
		}
	}
	return rest, sidecars
}

// addSidecars adds the sidecars to the status of the pod's other containers.
func (p *pod) addSidecars(status *corev1.PodStatus) {
	if len(p.sidecars) == 0 || status.Phase == corev1.PodPending || p.stopping.Err() != nil {
		return
	}
	status.Phase = corev1.PodRunning
	for _, c := range p.sidecars {
		status.ContainerStatuses = append(status.ContainerStatuses, corev1.ContainerStatus{
			Name: c.Name, Image: c.Image, Ready: true,
			State: corev1.ContainerState{Running: new(corev1.ContainerStateRunning)},
		})
	}
}

func (p *pod) hasSidecar(name string) bool {
	return slices.ContainsFunc(p.sidecars, func(c corev1.Container) bool { return c.Name == name })
}

// injectSidecars puts a sidecar first into each new pod, as Linkerd does, until stop is called.
func (o *operator) injectSidecars() (stop func()) {
	const webhooks = "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations"
	server := httptest.NewTLSServer(http.HandlerFunc(admitWithSidecar))
	o.t.Cleanup(server.Close)
	certificate := &pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}
	configuration := registrationv1.MutatingWebhookConfiguration{
		Webhooks: []registrationv1.MutatingWebhook{{
			Name: "inject.mesh.test", AdmissionReviewVersions: []string{"v1"},
			SideEffects: new(registrationv1.SideEffectClassNone),
			ClientConfig: registrationv1.WebhookClientConfig{
				URL: &server.URL, CABundle: pem.EncodeToMemory(certificate),
			},
			Rules: []registrationv1.RuleWithOperations{{
				Operations: []registrationv1.OperationType{registrationv1.Create},
				APIGroups:  []string{""}, APIVersions: []string{"v1"},
				Resources: []string{"pods"},
			}},
		}},
		Name: "mesh",
	}
	await := func(want bool) {
		const try = "-n default run try --image=try --dry-run=server -o jsonpath={..image}"
		poller.Until(o.t, "the API server knows its webhooks", func() bool {
			return strings.Contains(o.kubectl(try), sidecarImage) == want
		})
	}
	must(o.t, callAPI("POST", webhooks, configuration, nil))
	await(true)
	return func() {
		must(o.t, callAPI("DELETE", webhooks+"/mesh", nil, nil))
		await(false)
	}
}

func admitWithSidecar(w http.ResponseWriter, r *http.Request) {
	var review admissionv1.AdmissionReview
	if err := json.NewDecoder(r.Body).Decode(&review); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	review.Response = &admissionv1.AdmissionResponse{
		UID: review.Request.UID, Allowed: true, PatchType: new(admissionv1.PatchTypeJSONPatch),
		Patch: []byte(`[{"op": "add", "path": "/spec/containers/0", "value": ` + sidecar + `}]`),
	}
	_ = json.NewEncoder(w).Encode(review) // the API server reports a missing reply
}
