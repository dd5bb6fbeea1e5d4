// Package platforms tests the deployment files for container platforms: the Helm chart and the Compose file.
package platforms

import (
	"context"
	"encoding/base64"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/chart/common/util"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/engine"
	apps "k8s.io/api/apps/v1"
	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	policy "k8s.io/api/policy/v1"
	rbac "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/api/errors"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/dynamic"
	"sigs.k8s.io/yaml"
)

// objects holds the chart's rendered resources, decoded into Kubernetes API types.
type objects struct {
	members    apps.StatefulSet
	budget     policy.PodDisruptionBudget
	secret     core.Secret
	services   []core.Service
	backup     batch.CronJob
	configMaps []core.ConfigMap
}

// fakeKubernetes is a fake Kubernetes cluster for Helm's lookup function. It contains at most one Secret.
type fakeKubernetes struct {
	dynamic.NamespaceableResourceInterface
	existing *core.Secret
}

func (k fakeKubernetes) GetClientFor(apiVersion, kind string) (dynamic.NamespaceableResourceInterface, bool, error) {
	if kind != "Secret" && kind != "StatefulSet" {
		return nil, false, fmt.Errorf("the chart asks for %s %s", apiVersion, kind)
	}
	return k, true, nil
}

func (k fakeKubernetes) Namespace(string) dynamic.ResourceInterface { return k }

func (k fakeKubernetes) Get(_ context.Context, name string, _ meta.GetOptions, _ ...string) (*unstructured.Unstructured, error) {
	if k.existing == nil || k.existing.Name != name {
		return nil, errors.NewNotFound(core.Resource("secrets"), name)
	}
	content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(k.existing)
	return &unstructured.Unstructured{Object: content}, err
}

// render renders the chart. A field that Kubernetes does not define is an error.
func render(t *testing.T, k fakeKubernetes, values map[string]any) objects {
	t.Helper()
	chart, err := loader.Load("../../chart")
	if err != nil {
		t.Fatal(err)
	}
	all, err := util.ToRenderValues(chart, values, common.ReleaseOptions{Name: "login", Namespace: "apps", IsInstall: true}, nil)
	if err != nil {
		t.Fatal(err)
	}
	texts, err := engine.RenderWithClientProvider(chart, all, k)
	if err != nil {
		t.Fatal(err)
	}
	var made objects
	for name, text := range texts {
		if !strings.HasSuffix(name, ".yaml") {
			continue
		}
		for document := range strings.SplitSeq(text, "\n---\n") {
			made.read(t, name, document)
		}
	}
	return made
}

func (o *objects) read(t *testing.T, name, document string) {
	t.Helper()
	var head struct{ Kind, APIVersion string }
	if err := yaml.Unmarshal([]byte(document), &head); err != nil {
		t.Fatalf("%s: %v\n%s", name, err, document)
	}
	var into any
	switch head.APIVersion + " " + head.Kind {
	case "apps/v1 StatefulSet":
		into = &o.members
	case "policy/v1 PodDisruptionBudget":
		into = &o.budget
	case "v1 Secret":
		into = &o.secret
	case "v1 Service":
		o.services = append(o.services, core.Service{})
		into = &o.services[len(o.services)-1]
	case "v1 ConfigMap":
		o.configMaps = append(o.configMaps, core.ConfigMap{})
		into = &o.configMaps[len(o.configMaps)-1]
	case "batch/v1 CronJob":
		into = &o.backup
	case "v1 ServiceAccount":
		into = &core.ServiceAccount{}
	case "rbac.authorization.k8s.io/v1 ClusterRole":
		into = &rbac.ClusterRole{}
	case "rbac.authorization.k8s.io/v1 ClusterRoleBinding":
		into = &rbac.ClusterRoleBinding{}
	case " ":
		return // the template rendered nothing
	default:
		t.Fatalf("%s has an unexpected resource: %s %s", name, head.APIVersion, head.Kind)
	}
	if err := yaml.UnmarshalStrict([]byte(document), into); err != nil {
		t.Errorf("%s: %v\n%s", name, err, document)
	}
}

// configValue returns one value of a ConfigMap, or "" if it is missing.
func (o *objects) configValue(name, key string) string {
	for _, configMap := range o.configMaps {
		if configMap.Name == name {
			return configMap.Data[key]
		}
	}
	return ""
}

func TestChart(t *testing.T) {
	made := render(t, fakeKubernetes{}, nil)
	pod := made.members.Spec.Template
	if *made.members.Spec.Replicas != 3 || made.budget.Spec.MaxUnavailable.IntValue() != 1 || len(made.services) != 2 {
		t.Errorf("%d replicas, maxUnavailable %v, %d services; want 3, 1 and 2", *made.members.Spec.Replicas, made.budget.Spec.MaxUnavailable, len(made.services))
	}
	for what, selector := range map[string]map[string]string{
		"members":          made.members.Spec.Selector.MatchLabels,
		"budget":           made.budget.Spec.Selector.MatchLabels,
		"a service":        made.services[0].Spec.Selector,
		"the other":        made.services[1].Spec.Selector,
		"the distribution": pod.Spec.TopologySpreadConstraints[0].LabelSelector.MatchLabels,
	} {
		for key, value := range selector {
			if pod.Labels[key] != value || len(selector) != 2 {
				t.Errorf("%s: selects %v, pods have %v", what, selector, pod.Labels)
			}
		}
	}
	governs := func(s core.Service) bool { return s.Name == made.members.Spec.ServiceName }
	if i := slices.IndexFunc(made.services, governs); i < 0 || made.services[i].Spec.ClusterIP != core.ClusterIPNone || !made.services[i].Spec.PublishNotReadyAddresses {
		t.Errorf("the StatefulSet's service %q must be headless and publish not-ready addresses", made.members.Spec.ServiceName)
	}
	container := pod.Spec.Containers[0]
	mounts := map[string]bool{}
	for _, v := range pod.Spec.Volumes {
		mounts[v.Name] = true
	}
	for _, v := range made.members.Spec.VolumeClaimTemplates {
		mounts[v.Name] = true
	}
	for _, m := range container.VolumeMounts {
		if !mounts[m.Name] {
			t.Errorf("no volume %s", m.Name)
		}
	}
	if s := container.SecurityContext; !*s.ReadOnlyRootFilesystem || *s.AllowPrivilegeEscalation || !*pod.Spec.SecurityContext.RunAsNonRoot {
		t.Error("want a read-only root file system, no privilege escalation and a non-root user")
	}
}

// environment returns the environment of a member's container, with $(SOJOURN_NAME) expanded.
func environment(o objects, name string) map[string]string {
	all := map[string]string{}
	for _, e := range o.members.Spec.Template.Spec.Containers[0].Env {
		all[e.Name] = strings.ReplaceAll(e.Value, "$(SOJOURN_NAME)", name)
		if e.ValueFrom != nil && e.ValueFrom.ConfigMapKeyRef != nil {
			all[e.Name] = o.configValue(e.ValueFrom.ConfigMapKeyRef.Name, e.ValueFrom.ConfigMapKeyRef.Key)
		}
	}
	all["SOJOURN_NAME"] = name
	return all
}

func TestChartMembers(t *testing.T) {
	const three = "login-0,login-1,login-2"
	for replicas, initial := range map[int]string{1: "login-0", 2: "login-0,login-1", 3: three, 5: three, 12: three} {
		made := environment(render(t, fakeKubernetes{}, map[string]any{"replicas": replicas}), "login-1")
		if made["SOJOURN_CLUSTER_INITIAL_MEMBERS"] != initial || made["SOJOURN_CLUSTER_JOIN"] == "" {
			t.Errorf("%d members: %v", replicas, made)
		}
		if want := "login-1.login-members.apps.svc.cluster.local:7946"; made["SOJOURN_CLUSTER_ADVERTISE"] != want {
			t.Errorf("the advertised address is %q, want %q", made["SOJOURN_CLUSTER_ADVERTISE"], want)
		}
		requireValidConfig(t, made)
	}
}

// TestChartSecret checks that each installation generates its own cluster secret, and that an upgrade keeps it.
func TestChartSecret(t *testing.T) {
	first := render(t, fakeKubernetes{}, nil).secret
	raw, err := base64.StdEncoding.DecodeString(string(first.Data["secret"]))
	if err != nil || len(raw) != 32 {
		t.Fatalf("the secret has %d bytes, %v", len(raw), err)
	}
	if again := render(t, fakeKubernetes{}, nil).secret; string(again.Data["secret"]) == string(first.Data["secret"]) {
		t.Error("two installations have the same secret")
	}
	upgraded := render(t, fakeKubernetes{existing: &first}, nil).secret
	if string(upgraded.Data["secret"]) != string(first.Data["secret"]) {
		t.Error("an upgrade replaces the cluster secret")
	}
	own := render(t, fakeKubernetes{}, map[string]any{"existingSecret": "mine"})
	if own.secret.Name != "" || own.members.Spec.Template.Spec.Volumes[0].Secret.SecretName != "mine" {
		t.Error("existingSecret is not used instead of a generated secret")
	}
}

// TestChartMountsCustomCA checks that custom CA certificates are mounted at the path in SOJOURN_CA.
func TestChartMountsCustomCA(t *testing.T) {
	if made := environment(render(t, fakeKubernetes{}, nil), "login-0"); made["SOJOURN_CA"] != "" {
		t.Errorf("without custom CA certificates, SOJOURN_CA is %s, want it unset", made["SOJOURN_CA"])
	}
	own := render(t, fakeKubernetes{}, map[string]any{"authorities": "company"})
	pod := own.members.Spec.Template.Spec
	volume := slices.IndexFunc(pod.Volumes, func(v core.Volume) bool { return v.ConfigMap != nil && v.ConfigMap.Name == "company" })
	if volume < 0 || !slices.ContainsFunc(pod.Containers[0].VolumeMounts, func(m core.VolumeMount) bool {
		return m.Name == pod.Volumes[volume].Name && m.MountPath+"/ca.crt" == environment(own, "login-0")["SOJOURN_CA"]
	}) {
		t.Errorf("SOJOURN_CA is %q, but the ConfigMap is not mounted there: %+v", environment(own, "login-0")["SOJOURN_CA"], pod.Containers[0].VolumeMounts)
	}
}

// TestChartPreStopHook checks that the preStop hook succeeds when no other member is down.
func TestChartPreStopHook(t *testing.T) {
	hook := render(t, fakeKubernetes{}, nil).members.Spec.Template.Spec.Containers[0].Lifecycle.PreStop.Exec.Command
	address, secret := serve(t)
	program, err := buildBinary()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(program, hook[1:]...)
	cmd.Env = []string{"SOJOURN_SERVER=http://" + address + "/am", "SOJOURN_SECRET_FILE=" + secret}
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "alive") {
		t.Errorf("%v: %v\n%s", hook, err, out)
	}
}
