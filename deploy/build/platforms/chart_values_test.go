package platforms

import (
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

// readValues returns the chart values in a file of the directory testdata.
func readValues(t *testing.T, name string) (values map[string]any) {
	t.Helper()
	data, err := os.ReadFile(filepath.Join("testdata", name))
	must(t, err)
	must(t, yaml.Unmarshal(data, &values))
	return values
}

func TestReplicasDoNotChangePods(t *testing.T) {
	for _, name := range []string{"production.yaml", "standby.yaml", "values-0.3.0.yaml"} {
		values := readValues(t, name)
		want := render(t, fakeKubernetes{}, values).members.Spec.Template
		for _, replicas := range []int{0, 1, 2, 3, 12} {
			values["replicas"] = replicas
			if got := render(t, fakeKubernetes{}, values).members.Spec.Template; !reflect.DeepEqual(got, want) {
				t.Errorf("%s: the pod template changes with %d replicas", name, replicas)
			}
		}
	}
}

func TestConfigChangeRestartsPods(t *testing.T) {
	annotations := func(level string) map[string]string {
		values := map[string]any{"config": map[string]any{"log": map[string]any{"level": level}}}
		return render(t, fakeKubernetes{}, values).members.Spec.Template.Annotations
	}
	if reflect.DeepEqual(annotations("info"), annotations("debug")) {
		t.Error("the pod template does not depend on the configuration file")
	}
}

func TestOldImageGetsNoNewSettings(t *testing.T) {
	env := environment(render(t, fakeKubernetes{}, map[string]any{"image": map[string]any{"tag": "0.3.0"}}), "login-0")
	for name := range env {
		if strings.Contains(name, "ZONE") || strings.Contains(name, "INITIAL") {
			t.Errorf("0.3.0 would reject %s", name)
		}
	}
	if env["SOJOURN_CLUSTER_EXPECT"] != "3" {
		t.Errorf("environment: %v", env)
	}
}

func TestOperatorControlsBootstrap(t *testing.T) {
	env := environment(render(t, fakeKubernetes{}, map[string]any{"settings": map[string]any{"SOJOURN_CLUSTER_EXPECT": 1}}), "login-0")
	if env["SOJOURN_CLUSTER_EXPECT"] != "1" || env["SOJOURN_CLUSTER_INITIAL_MEMBERS"] != "" {
		t.Errorf("environment: %v", env)
	}
}

func TestStandbyValues(t *testing.T) {
	made := render(t, fakeKubernetes{}, readValues(t, "standby.yaml"))
	if path := made.members.Spec.Template.Spec.Containers[0].ReadinessProbe.HTTPGet.Path; !strings.HasSuffix(path, "/live") {
		t.Errorf("a standby pod never passes the probe %s", path)
	}
	env := environment(made, "login-0")
	if env["SOJOURN_CLUSTER_STANDBY"] != "true" || !strings.Contains(env["SOJOURN_CLUSTER_JOIN"], "primary.example") || env["SOJOURN_CLUSTER_INITIAL_MEMBERS"] != "" {
		t.Errorf("environment: %v", env)
	}
	requireValidConfig(t, env)
}

// TestMountedFiles checks a member's configuration with the files that Kubernetes would mount, and
// runs the preStop hook with it.
func TestMountedFiles(t *testing.T) {
	made, root := render(t, fakeKubernetes{}, readValues(t, "production.yaml")), t.TempDir()
	files := map[string]string{
		"/config/sojourn.yaml":   strings.ReplaceAll(made.configValue("login-config", "sojourn.yaml"), "/secrets/", root+"/secrets/"),
		"/secrets/smtp/password": "one", "/secrets/ldap/password": "two", "/zone/zone": "eu-west-1a",
	}
	for _, mount := range made.members.Spec.Template.Spec.Containers[0].VolumeMounts {
		must(t, os.MkdirAll(root+mount.MountPath, 0o700))
	}
	for path, content := range files {
		must(t, os.WriteFile(root+path, []byte(content), 0o440))
	}
	env := environment(made, "login-0")
	delete(env, "SOJOURN_CA")
	env["SOJOURN_CONFIG"], env["SOJOURN_CLUSTER_ZONE_FILE"] = root+env["SOJOURN_CONFIG"], root+env["SOJOURN_CLUSTER_ZONE_FILE"]
	requireValidConfig(t, env)
	if out := runBinary(t, []string{"SOJOURN_CLUSTER_ZONE_FILE=" + env["SOJOURN_CLUSTER_ZONE_FILE"], "SOJOURN_DATA=data", "SOJOURN_SECRET_FILE=secret"}, "config", "show"); !strings.Contains(out, "eu-west-1a") {
		t.Errorf("the zone is not read from the file:\n%s", out)
	}
	address, secret := serve(t)
	hook := made.members.Spec.Template.Spec.Containers[0].Lifecycle.PreStop.Exec.Command
	runBinary(t, []string{"SOJOURN_CONFIG=" + env["SOJOURN_CONFIG"], "SOJOURN_SERVER=http://" + address + "/am", "SOJOURN_SECRET_FILE=" + secret}, hook[1:]...)
}

func TestScheduledBackup(t *testing.T) {
	made := render(t, fakeKubernetes{}, readValues(t, "production.yaml"))
	pod := made.backup.Spec.JobTemplate.Spec.Template
	if pod.Labels["app.kubernetes.io/name"] == made.members.Spec.Template.Labels["app.kubernetes.io/name"] {
		t.Error("the members' Services select backup pods")
	}
	dir, args := t.TempDir(), pod.Spec.Containers[0].Args
	for _, day := range "123456789" {
		must(t, os.WriteFile(filepath.Join(dir, "sojourn-2020010"+string(day)+"T030000Z.backup"), nil, 0o600))
	}
	args[1] = dir
	address, secret := serve(t)
	env := []string{"SOJOURN_SERVER=http://" + address + "/am", "SOJOURN_SECRET_FILE=" + secret}
	runBinary(t, env, args...)
	files, err := filepath.Glob(filepath.Join(dir, "*"))
	if err != nil || len(files) != 7 {
		t.Fatalf("retained %v, error %v", files, err)
	}
	runBinary(t, env, "backup", "check", files[6], "--max-age=1h")
}

// runBinary runs sojourn with only the given environment, and returns its output.
func runBinary(t *testing.T, env []string, args ...string) string {
	t.Helper()
	binary, err := buildBinary()
	must(t, err)
	cmd := exec.Command(binary, args...)
	cmd.Env = env
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("sojourn %v: %v\n%s", args, err, out)
	}
	return string(out)
}
