package kubetest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/json"
	"sigs.k8s.io/yaml"
)

// The directories of the example, and of the files for operators.
const example, deploy = "../..", "../../../../deploy"

func TestManifestsDecodeStrictly(t *testing.T) {
	jobs, _ := filepath.Glob(example + "/jobs/*.yaml") // the pattern is valid
	if len(jobs) == 0 {
		t.Fatal("found no Jobs")
	}
	for _, file := range append(jobs, example+"/kubernetes.yaml", example+"/backup.yaml") {
		if _, err := decode(read(t, file)); err != nil {
			t.Errorf("%s: %v", file, err)
		}
	}
}

func TestAMistakeInAManifestIsFound(t *testing.T) {
	for name, c := range map[string]struct{ old, planted string }{
		"an unknown field":      {"schedule:", "when:"},
		"the wrong case":        {"timeZone:", "timezone:"},
		"a repeated field":      {"timeZone:", "schedule:"},
		"a number for a string": {`"7"`, "7"},
		"a former version":      {"batch/v1", "batch/v1beta1"},
	} {
		manifest := strings.Replace(read(t, example+"/backup.yaml"), c.old, c.planted, 1)
		if _, err := decode(manifest); err == nil {
			t.Errorf("%s: got no error", name)
		}
	}
}

// Kubernetes deletes the pod of a Job that fails by restarts, or by the Job's own deadline.
func TestAFailedRunOfACronJobKeepsItsPod(t *testing.T) {
	for _, cronJob := range objectsIn[*batchv1.CronJob](t, "backup.yaml") {
		job := cronJob.Spec.JobTemplate.Spec
		pod := job.Template.Spec
		if pod.RestartPolicy != corev1.RestartPolicyNever {
			t.Errorf("%s: got the restart policy %s, want Never", cronJob.Name, pod.RestartPolicy)
		}
		if own := pod.ActiveDeadlineSeconds; own == nil || *own >= *job.ActiveDeadlineSeconds {
			t.Errorf("%s: want a deadline for the pod before the Job's deadline", cronJob.Name)
		}
	}
}

// The stand-in's name server assumes these settings, without which founders would never meet.
func TestPodsHaveNamesBeforeTheyAreReady(t *testing.T) {
	set := objectsIn[*appsv1.StatefulSet](t, "kubernetes.yaml")[0]
	publishesNames := func(s *corev1.Service) bool {
		return s.Name == set.Spec.ServiceName && s.Spec.ClusterIP == corev1.ClusterIPNone &&
			s.Spec.PublishNotReadyAddresses
	}
	if !slices.ContainsFunc(objectsIn[*corev1.Service](t, "kubernetes.yaml"), publishesNames) {
		t.Errorf("want a headless service %s that publishes all addresses", set.Spec.ServiceName)
	}
}

func TestSecretsStayOutOfGitAndOfTheImage(t *testing.T) {
	for file, patterns := range map[string][]string{
		".gitignore":    {"/certs/", "*.key", "rclone.conf"},
		".dockerignore": {"certs", "**/*.key", "**/rclone.conf"},
	} {
		lines := strings.Fields(read(t, filepath.Join(example, "../..", file)))
		for _, pattern := range patterns {
			if !slices.Contains(lines, pattern) {
				t.Errorf("%s lacks the line %s", file, pattern)
			}
		}
	}
}

// objectsIn returns the objects of one kind in a manifest of the example. It has at least one.
func objectsIn[T metav1.Object](t *testing.T, file string) (found []T) {
	t.Helper()
	objects, err := decode(read(t, filepath.Join(example, file)))
	must(t, err)
	for _, object := range objects {
		if wanted, ok := object.(T); ok {
			found = append(found, wanted)
		}
	}
	if len(found) == 0 {
		t.Fatalf("%s has no %T", file, found)
	}
	return found
}

// decode returns the objects of a manifest. It uses the strict decoder of the API server.
func decode(manifest string) (objects []metav1.Object, err error) {
	for text := range strings.SplitSeq(manifest, "\n---\n") {
		var kind metav1.TypeMeta
		data, err := yaml.YAMLToJSONStrict([]byte(text))
		if err := errors.Join(err, yaml.Unmarshal(data, &kind)); err != nil {
			return nil, err
		}
		object := map[string]metav1.Object{
			"v1 PersistentVolumeClaim":      new(corev1.PersistentVolumeClaim),
			"v1 Service":                    new(corev1.Service),
			"apps/v1 StatefulSet":           new(appsv1.StatefulSet),
			"batch/v1 CronJob":              new(batchv1.CronJob),
			"batch/v1 Job":                  new(batchv1.Job),
			"policy/v1 PodDisruptionBudget": new(policyv1.PodDisruptionBudget),
		}[kind.APIVersion+" "+kind.Kind]
		if object == nil {
			return nil, fmt.Errorf("unknown kind %q of %q", kind.Kind, kind.APIVersion)
		}
		violations, err := json.UnmarshalStrict(data, object)
		if err := errors.Join(append(violations, err)...); err != nil {
			return nil, fmt.Errorf("%s: %w", kind.Kind, err)
		}
		objects = append(objects, object)
	}
	return objects, nil
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	must(t, err)
	return string(text)
}

func write(t *testing.T, file, text string) {
	t.Helper()
	must(t, writeFile(file, text))
}

// writeFile creates a file and its directories, which all users may read and execute.
func writeFile(file, text string) error {
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	return os.WriteFile(file, []byte(text), 0o755)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
