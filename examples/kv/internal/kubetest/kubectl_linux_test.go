package kubetest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
)

// apiAddress is where the stand-in for kubectl reaches the cluster, inside the sandbox.
const apiAddress = "127.0.0.1:6443"

const readyConditions = `{.items[*].status.conditions[?(@.type=="Ready")].status}`

// A call is one run of kubectl, and a reply is its result.
type (
	call  struct{ Line, Input string }
	reply struct{ Output, Error string }
)

// TestMain makes the test binary the stand-in for kubectl, if it has that name.
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) != "kubectl" {
		os.Exit(m.Run())
	}
	if err := callCluster(strings.Join(os.Args[1:], " ")); err != nil {
		log.Fatal(err)
	}
}

func callCluster(line string) (err error) {
	var input []byte
	if strings.HasSuffix(line, "-f -") {
		if input, err = io.ReadAll(os.Stdin); err != nil {
			return err
		}
	}
	conn, err := net.Dial("tcp", apiAddress)
	if err != nil {
		return err
	}
	defer conn.Close()
	var r reply
	err = errors.Join(json.NewEncoder(conn).Encode(call{line, string(input)}),
		json.NewDecoder(conn).Decode(&r))
	if fmt.Print(r.Output); r.Error != "" {
		return errors.New(r.Error)
	}
	return err
}

// serve answers one call of kubectl.
func (c *cluster) serve(ctx context.Context, conn net.Conn) {
	defer conn.Close()
	var request call
	must(c.t, json.NewDecoder(conn).Decode(&request))
	out, err := c.kubectl(ctx, request.Line, request.Input)
	r := reply{Output: out}
	if err != nil {
		r.Error = err.Error()
	}
	must(c.t, json.NewEncoder(conn).Encode(r))
}

// kubectl runs a command. It knows only the forms that the manual uses.
func (c *cluster) kubectl(ctx context.Context, line, input string) (out string, err error) {
	var arg []string
	is := func(pattern string) bool {
		arg = regexp.MustCompile("^" + pattern + "$").FindStringSubmatch(line)
		return arg != nil
	}
	switch {
	case is(`(?:apply|create) -f -`):
		return "", c.applyAll(input)
	case is(`apply -f (\S+)`):
		return "", c.applyAll(read(c.t, filepath.Join(c.workDir(), arg[1])))
	case is(`create secret generic (\S+)((?: --from-file=\S+)+)`):
		return "", c.applyAll(c.secret(arg[1], arg[2]))
	case is(`create secret generic (\S+)((?: --from-file=\S+)+) --dry-run=client -o yaml`):
		return c.secret(arg[1], arg[2]), nil
	case is(`create job (\S+) --from=cronjob/(\S+)`) && arg[2] == c.cronJob.Name:
		c.jobs[arg[1]] = c.runJob(c.cronJob.Spec.JobTemplate.Spec.Template.Spec)
	case is(`scale statefulset (\S+) --replicas=(\d)`) && arg[1] == c.set.Name:
		replicas, _ := strconv.Atoi(arg[2]) // it is a digit
		*c.set.Spec.Replicas = int32(replicas)
		c.reconcile()
	case is(`rollout status statefulset (\S+) --timeout=\w+`) && arg[1] == c.set.Name:
		c.awaitReady(c.wanted())
	case is(`wait --for=condition=Ready (pod/.*) --timeout=\w+`):
		c.awaitReady(strings.Fields(strings.ReplaceAll(arg[1], "pod/", "")))
	case line == `get pod -l app=kv -o jsonpath=`+readyConditions:
		return c.readiness(), nil
	case is(`exec (\S+) -- (.*)`) && c.pods[arg[1]] != nil && !c.pods[arg[1]].isLost:
		cmd := c.pods[arg[1]].container.command(ctx, strings.Fields(arg[2])...)
		text, err := cmd.CombinedOutput()
		return string(text), err
	case is(`wait --for=delete pod/(\S+) --timeout=\w+`) && c.pods[arg[1]] == nil:
	case is(`wait --for=delete pod -l app=kv --timeout=\w+`) && len(c.pods) == 0:
	case is(`wait --for=condition=complete job/(\S+) --timeout=\w+`):
		if j := c.jobs[arg[1]]; j.condition != batchv1.JobComplete {
			return j.log, errors.New("timed out")
		}
	case is(`get job (\S+) -o jsonpath=\{\.status\.conditions\[\*\]\.type\}`):
		return string(c.jobs[arg[1]].condition), nil
	case is(`logs job/(\S+) --all-containers --ignore-errors`):
		return c.jobs[arg[1]].log, nil
	case is(`get pvc (\S+)`) && c.claims[arg[1]] != nil:
	case is(`delete job (\S+) --cascade=foreground`):
		delete(c.jobs, arg[1])
	case is(`delete pod (\S+)`) && c.pods[arg[1]] != nil && !c.pods[arg[1]].isLost:
		c.stop(c.pods[arg[1]])
		c.reconcile()
	case is(`delete pod ([^-].*) --force(?: --ignore-not-found)?`):
		c.deleteByForce(strings.Fields(arg[1]))
	case is(`delete pvc (\S+)(?: --ignore-not-found)?`) && !c.isInUse(arg[1]):
		delete(c.claims, arg[1])
	case is(`delete pvc (\S+) --wait=false`) && c.isInUse(arg[1]):
		c.claims[arg[1]].isDeleted = true
	default:
		c.t.Fatalf("kubectl %s: the command is unknown, or it would fail or never end", line)
	}
	return "", nil
}

// workDir returns the directory in which the scripts run.
func (c *cluster) workDir() string { return c.dir + "/operator" }

func (c *cluster) applyAll(manifest string) error {
	objects, err := decode(manifest)
	for _, object := range objects {
		c.apply(object)
	}
	return err
}

// secret returns the manifest of a secret with the files that some flags name.
func (c *cluster) secret(name, flags string) string {
	secret := corev1.Secret{Data: map[string][]byte{}}
	secret.APIVersion, secret.Kind, secret.Name = "v1", "Secret", name
	for file := range strings.FieldsSeq(strings.ReplaceAll(flags, "--from-file=", "")) {
		secret.Data[filepath.Base(file)] = []byte(read(c.t, filepath.Join(c.workDir(), file)))
	}
	manifest, err := json.Marshal(secret)
	must(c.t, err)
	return string(manifest)
}

func (c *cluster) awaitReady(names []string) {
	for _, name := range names {
		eventually(c.t, name+" is ready", func() bool { return c.isReady(c.pods[name]) })
	}
}

// readiness returns the values at the path readyConditions.
func (c *cluster) readiness() string {
	var values []string
	for _, p := range c.pods {
		value := corev1.ConditionFalse
		if c.isReady(p) {
			value = corev1.ConditionTrue
		}
		values = append(values, string(value))
	}
	return strings.Join(values, " ")
}

func (c *cluster) deleteByForce(names []string) {
	for name, p := range c.pods {
		if !slices.Contains(names, name) {
			continue
		}
		if !p.isLost {
			c.lose(p)
		}
		c.forget(p)
	}
	c.reconcile()
}

func (c *cluster) isInUse(claim string) bool {
	for name := range c.pods {
		if c.claimOf(name) == claim {
			return true
		}
	}
	return false
}
