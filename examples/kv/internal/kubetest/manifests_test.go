package kubetest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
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

// The directories of the example and of the manual's pages for operators.
const example, pages = "../..", "../../../../docs/operating"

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
			"v1 Secret":                     new(corev1.Secret),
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

// blocks returns the blocks of a page whose fence has a name, as in "```sh KEY=NAME", by name.
func blocks(t *testing.T, page, key string) map[string]string {
	named := map[string]string{}
	fenced := regexp.MustCompile("(?ms)^```\\w+ " + key + "=(\\S+)\n(.*?)^```$")
	for _, found := range fenced.FindAllStringSubmatch(read(t, filepath.Join(pages, page)), -1) {
		named[found[1]] = found[2]
	}
	return named
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	must(t, err)
	return string(text)
}

// write creates a file and its directories, which all users may read and execute.
func write(t *testing.T, file, text string) {
	t.Helper()
	must(t, os.MkdirAll(filepath.Dir(file), 0o755))
	must(t, os.WriteFile(file, []byte(text), 0o755))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
