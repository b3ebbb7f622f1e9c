package kubetest

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"
)

// The sandbox has a network of its own, so its ports are free, and its token is no secret.
const apiServer, apiToken = "https://127.0.0.1:6443", "kubetest"

const kubeconfig = `apiVersion: v1
kind: Config
clusters: [{name: test, cluster: {server: "` + apiServer + `", insecure-skip-tls-verify: true}}]
users: [{name: test, user: {token: ` + apiToken + `}}]
contexts: [{name: test, context: {cluster: test, user: test, namespace: ` + namespaceName + `}}]
current-context: test
`

// controllers are those that act on the example's objects. Each further one would cost CPU.
const controllers = "statefulset,job,cronjob,disruption,garbagecollector,serviceaccount," +
	"pvc-protection,persistentvolume-binder"

var kubernetesPrograms = []string{
	"etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubectl",
}

// apiClient accepts the certificate that the API server has made for itself.
var apiClient = &http.Client{
	Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}},
	Timeout:   patience,
}

// startControlPlane starts the real programs, which end with the sandbox. It returns the path of
// their kubeconfig.
func startControlPlane(t *testing.T, s sandbox) string {
	dir := s.dir + "/control/"
	write(t, dir+"kubeconfig", kubeconfig)
	write(t, dir+"tokens.csv", apiToken+",operator,1,system:masters\n")
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	der, err := x509.MarshalECPrivateKey(key)
	must(t, err)
	write(t, dir+"key", string(pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: der})))

	start := func(program, args string) {
		log, err := os.Create(s.dir + "/logs/" + program)
		must(t, err)
		defer log.Close()
		cmd := exec.Command(program, strings.Fields(args)...)
		cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = dir, []string{}, log, log
		must(t, cmd.Start())
	}
	start("etcd", `--data-dir=/run/etcd --log-level=error
		--listen-client-urls=http://127.0.0.1:2379 --advertise-client-urls=http://127.0.0.1:2379`)
	// The admission plugin would taint the node until a controller has seen its heartbeats.
	start("kube-apiserver", `--etcd-servers=http://127.0.0.1:2379 --cert-dir=.
		--bind-address=127.0.0.1 --advertise-address=`+gateway+`
		--token-auth-file=tokens.csv --service-cluster-ip-range=10.96.0.0/24
		--service-account-key-file=key --service-account-signing-key-file=key
		--service-account-issuer=kubetest --disable-admission-plugins=TaintNodesByCondition`)
	poller.Until(t, "the API server is ready", func() bool {
		return callAPI("GET", "/readyz", nil, nil) == nil &&
			callAPI("GET", "/api/v1/namespaces/default", nil, nil) == nil
	})
	must(t, callAPI("POST", "/api/v1/namespaces", json.RawMessage(
		`{"metadata":{"name":"`+namespaceName+`"}}`), nil))
	const common = "--kubeconfig=kubeconfig --leader-elect=false --secure-port=0"
	start("kube-scheduler", common)
	start("kube-controller-manager", common+" --pvclaimbinder-sync-period=1s --controllers="+
		controllers)
	must(t, callAPI("PATCH", namespace, json.RawMessage(
		`{"metadata":{"labels":{"pod-security.kubernetes.io/enforce":"restricted"}}}`), nil))
	poller.Until(t, "the controllers work", func() bool {
		return callAPI("GET", namespace+"/serviceaccounts/default", nil, nil) == nil
	})
	return dir + "kubeconfig"
}

// The name and the path of the example's namespace.
const namespaceName, namespace = "sales", "/api/v1/namespaces/sales"

// callAPI sends an object to the API server, and decodes the reply into result. Both may be nil.
func callAPI(method, path string, object, result any) error {
	var body bytes.Buffer
	if object != nil {
		if err := json.NewEncoder(&body).Encode(object); err != nil {
			return err
		}
	}
	request, err := http.NewRequest(method, apiServer+path, &body)
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+apiToken)
	request.Header.Set("Content-Type", "application/json")
	if method == "PATCH" {
		request.Header.Set("Content-Type", "application/strategic-merge-patch+json")
	}
	response, err := apiClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	reply, err := io.ReadAll(response.Body)
	switch {
	case response.StatusCode/100 != 2:
		return fmt.Errorf("%s %s: %s: %s", method, path, response.Status, reply)
	case err != nil || result == nil:
		return err
	}
	return json.Unmarshal(reply, result)
}
