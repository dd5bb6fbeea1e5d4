package platforms

import (
	"encoding/json"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"syscall"
	"testing"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"
)

const (
	chartDir = "../../chart"
	// previousRelease is the commit of release 0.4.0.
	previousRelease = "844e8709"
)

// TestKubernetes installs and upgrades the chart on a real API server. It runs in a network
// namespace that has only loopback.
func TestKubernetes(t *testing.T) {
	if os.Getenv(kubernetesVariable) == "" {
		t.Skipf("set %s to a directory with etcd, kube-apiserver and helm", kubernetesVariable)
	}
	if os.Getpid() != 1 {
		binary, err := buildBinary()
		must(t, err)
		inside := exec.Command("/proc/self/exe", "-test.run=^TestKubernetes$", "-test.v")
		inside.Env = append(os.Environ(), binaryVariable+"="+binary, "PATH="+os.Getenv("PATH")+":/usr/sbin")
		inside.Stdout, inside.Stderr = t.Output(), t.Output()
		inside.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET | syscall.CLONE_NEWPID, Pdeathsig: syscall.SIGKILL}
		if os.Geteuid() != 0 {
			inside.SysProcAttr.Cloneflags |= syscall.CLONE_NEWUSER
			inside.SysProcAttr.UidMappings = []syscall.SysProcIDMap{{HostID: os.Geteuid(), Size: 1}}
			inside.SysProcAttr.GidMappings = []syscall.SysProcIDMap{{HostID: os.Getegid(), Size: 1}}
		}
		must(t, inside.Run())
		return
	}
	run(t, "ip link set lo up")
	s := startAPIServer(t)
	for namespace, values := range map[string]string{
		"defaults": chartDir + "/values.yaml", "production": "testdata/production.yaml", "standby": "testdata/standby.yaml", "old-values": "testdata/values-0.3.0.yaml",
	} {
		t.Run("install "+namespace, func(t *testing.T) { testInstall(t, s, namespace, values) })
	}
	t.Run("zone", func(t *testing.T) { testZone(t, s) })
	t.Run("scale", func(t *testing.T) { testScale(t, s) })
	t.Run("upgrade", func(t *testing.T) { testUpgrade(t, s) })
	t.Run("invalid values", func(t *testing.T) { testInvalidValues(t, s) })
}

// validateStrictly submits each object in manifest as a dry run, and returns the first error.
func validateStrictly(t *testing.T, s *apiServer, namespace, manifest string) error {
	for document := range strings.SplitSeq(manifest, "\n---\n") {
		var head struct{ Kind, APIVersion string }
		if err := yaml.Unmarshal([]byte(document), &head); err != nil {
			return err
		}
		path := strings.Replace("/apis/"+head.APIVersion, "/apis/v1", "/api/v1", 1)
		if !strings.HasPrefix(head.Kind, "Cluster") {
			path += "/namespaces/" + namespace
		}
		if _, err := s.send(t, http.MethodPost, path+"/"+strings.ToLower(head.Kind)+"s?dryRun=All", document); err != nil {
			return err
		}
	}
	return nil
}

func getMembers(t *testing.T, s *apiServer, namespace string) (members apps.StatefulSet) {
	t.Helper()
	s.get(t, "/apis/apps/v1/namespaces/"+namespace+"/statefulsets/login", &members)
	return members
}

// testInstall also creates the first pod, as the StatefulSet controller would, because Kubernetes
// validates a pod more thoroughly than a pod template.
func testInstall(t *testing.T, s *apiServer, namespace, values string) {
	s.createNamespace(t, namespace)
	must(t, validateStrictly(t, s, namespace, s.mustHelm(t, namespace, "template", "login", chartDir, "-f", values)))
	s.mustHelm(t, namespace, "install", "login", chartDir, "-f", values)
	template := getMembers(t, s, namespace).Spec.Template
	pod := core.Pod{ObjectMeta: template.ObjectMeta, Spec: template.Spec}
	pod.Name = "login-0"
	pod.Spec.Volumes = append(pod.Spec.Volumes, core.Volume{Name: "data"})
	body, err := json.Marshal(pod)
	must(t, err)
	s.create(t, "/api/v1/namespaces/"+namespace+"/pods", string(body))
}

// testZone checks both ways in which a member learns its zone: the pod's label, and the init
// container with the permissions that the chart gives it.
func testZone(t *testing.T, s *apiServer) {
	s.create(t, "/api/v1/nodes", `{metadata: {name: worker, labels: {topology.kubernetes.io/zone: eu-west-1a}}}`)
	s.create(t, "/api/v1/nodes", `{metadata: {name: unlabeled}}`)
	s.create(t, "/api/v1/namespaces/defaults/pods/login-0/binding", `{metadata: {name: login-0}, target: {kind: Node, name: worker}}`)
	var pod core.Pod
	s.get(t, "/api/v1/namespaces/defaults/pods/login-0", &pod)
	zone := ""
	for _, variable := range pod.Spec.Containers[0].Env {
		if variable.Name == "SOJOURN_CLUSTER_ZONE" {
			zone = pod.Labels[strings.Split(variable.ValueFrom.FieldRef.FieldPath, "'")[1]]
		}
	}
	if zone != "eu-west-1a" {
		t.Errorf("the zone is %q, with the pod labels %v", zone, pod.Labels)
	}

	spec, dir := getMembers(t, s, "production").Spec.Template.Spec, t.TempDir()
	var request struct{ Status struct{ Token string } }
	must(t, json.Unmarshal(s.create(t, "/api/v1/namespaces/production/serviceaccounts/"+spec.ServiceAccountName+"/token", `{spec: {}}`), &request))
	must(t, os.WriteFile(filepath.Join(dir, "token"), []byte(request.Status.Token), 0o600))
	must(t, os.Symlink(filepath.Join(s.dir, "apiserver.crt"), filepath.Join(dir, "ca.crt")))
	for node, want := range map[string]string{"worker": "eu-west-1a", "unlabeled": ""} {
		args := strings.NewReplacer("$(NODE_NAME)", node, "/zone/", dir+"/").Replace(strings.Join(spec.InitContainers[0].Args, " "))
		runBinary(t, []string{"KUBERNETES_SERVICE_HOST=127.0.0.1", "KUBERNETES_SERVICE_PORT=6443"}, strings.Fields(args+" --credentials "+dir)...)
		if got, err := os.ReadFile(filepath.Join(dir, "zone")); err != nil || string(got) != want {
			t.Errorf("node %s: zone %q, error %v", node, got, err)
		}
	}
}

func testScale(t *testing.T, s *apiServer) {
	before := getMembers(t, s, "production").Spec.Template
	s.mustHelm(t, "production", "upgrade", "login", chartDir, "--reuse-values", "--set=replicas=2")
	if after := getMembers(t, s, "production").Spec; *after.Replicas != 2 || !reflect.DeepEqual(after.Template, before) {
		t.Errorf("scaling to %d replicas changed the pod template", *after.Replicas)
	}
	if _, err := s.helm("production", "upgrade", "login", chartDir, "--reuse-values", "--set=replicas=1"); err == nil || !strings.Contains(err.Error(), "lose the quorum") {
		t.Errorf("scaling down to one member: %v", err)
	}
}

// testUpgrade upgrades from the chart of the previous release and rolls back, with server-side
// apply and with the client-side patches of Helm 3.
func testUpgrade(t *testing.T, s *apiServer) {
	old := t.TempDir()
	run(t, "git -C ../../.. archive --output="+old+"/chart.tar "+previousRelease+" deploy/chart")
	run(t, "tar --no-same-owner -xf "+old+"/chart.tar -C "+old)
	const values = "--values=testdata/values-0.3.0.yaml"
	for namespace, flags := range map[string][2]string{"server-side": {"--server-side=true", values}, "client-side": {"--server-side=false", "--reuse-values"}} {
		s.createNamespace(t, namespace)
		s.mustHelm(t, namespace, "install", "login", old+"/deploy/chart", values, flags[0])
		var before, after core.Secret
		s.get(t, "/api/v1/namespaces/"+namespace+"/secrets/login-secret", &before)
		s.mustHelm(t, namespace, "upgrade", "login", chartDir, flags[0], flags[1])
		s.get(t, "/api/v1/namespaces/"+namespace+"/secrets/login-secret", &after)
		if !reflect.DeepEqual(before.Data, after.Data) {
			t.Errorf("%s: the upgrade changed the cluster secret", namespace)
		}
		if spread := getMembers(t, s, namespace).Spec.Template.Spec.TopologySpreadConstraints; len(spread) != 2 {
			t.Errorf("%s: spread after the upgrade: %v", namespace, spread)
		}
		s.mustHelm(t, namespace, "rollback", "login")
	}
}

func testInvalidValues(t *testing.T, s *apiServer) {
	s.createNamespace(t, "invalid")
	for values, want := range map[string]string{
		"affinity.misspelled=1":             "unknown field",
		"backup.schedule=@daily":            "set backup.volume",
		"standby=true":                      "set existingSecret",
		"image.tag=0.3.0,zone.name=eu-west": "raise image.tag",
	} {
		manifest, err := s.helm("invalid", "template", "login", chartDir, "--set="+values)
		if err == nil {
			err = validateStrictly(t, s, "invalid", manifest)
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", values, err, want)
		}
	}
}
