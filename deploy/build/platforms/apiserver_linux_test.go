package platforms

import (
	"bytes"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// kubernetesVariable names the directory with etcd, kube-apiserver and helm.
const kubernetesVariable = "KUBERNETES_BIN"

// The API server runs in its own network namespace, so fixed ports are free.
const (
	apiServerURL = "https://127.0.0.1:6443"
	adminToken   = "admin-token"
)

// apiServer is a running kube-apiserver, without controllers, scheduler or kubelets.
type apiServer struct {
	dir    string
	client *http.Client
}

func startAPIServer(t *testing.T) *apiServer {
	t.Helper()
	s := &apiServer{dir: t.TempDir()}
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	must(t, err)
	for name, content := range map[string]string{
		"key":    string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)})),
		"tokens": adminToken + ",admin,admin,system:masters\n",
		"kubeconfig": fmt.Sprintf(`{apiVersion: v1, kind: Config, current-context: test,
  clusters: [{name: test, cluster: {server: %q, certificate-authority: apiserver.crt}}],
  users: [{name: test, user: {token: %s}}], contexts: [{name: test, context: {cluster: test, user: test}}]}`, apiServerURL, adminToken),
	} {
		must(t, os.WriteFile(filepath.Join(s.dir, name), []byte(content), 0o600))
	}
	s.start(t, "etcd", "--data-dir=etcd")
	s.start(t, "kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--cert-dir=.", "--token-auth-file=tokens", "--authorization-mode=RBAC",
		"--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.0/16",
		"--service-account-issuer="+apiServerURL, "--service-account-key-file=key", "--service-account-signing-key-file=key",
		"--feature-gates=PodTopologyLabelsAdmission=true")
	for deadline := time.Now().Add(3 * time.Minute); !s.isReady(t); time.Sleep(200 * time.Millisecond) {
		if time.Now().After(deadline) {
			log, _ := os.ReadFile(filepath.Join(s.dir, "kube-apiserver.log"))
			t.Fatalf("kube-apiserver is not ready:\n%s", log)
		}
	}
	return s
}

func (s *apiServer) start(t *testing.T, name string, args ...string) {
	t.Helper()
	log, err := os.Create(filepath.Join(s.dir, name+".log"))
	must(t, err)
	cmd := exec.Command(filepath.Join(os.Getenv(kubernetesVariable), name), args...)
	cmd.Dir, cmd.Env, cmd.Stderr = s.dir, []string{}, log
	must(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		_ = log.Close()
	})
}

// isReady creates the client from the server's self-signed certificate, and checks readiness.
func (s *apiServer) isReady(t *testing.T) bool {
	certificate, _ := os.ReadFile(filepath.Join(s.dir, "apiserver.crt"))
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(certificate)
	s.client = &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}
	_, err := s.send(t, http.MethodGet, "/readyz", "")
	return err == nil
}

// send makes a request with a YAML or JSON body and strict field validation. A warning counts as an
// error, because it reports a deprecated API, a duplicate or a violated Pod Security Standard.
func (s *apiServer) send(t *testing.T, method, path, body string) ([]byte, error) {
	req, err := http.NewRequestWithContext(t.Context(), method, apiServerURL+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.URL.RawQuery += "&fieldValidation=Strict"
	req.Header.Set("Authorization", "Bearer "+adminToken)
	req.Header.Set("Content-Type", "application/yaml")
	resp, err := s.client.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	data, err := io.ReadAll(resp.Body)
	if warnings := resp.Header.Values("Warning"); resp.StatusCode >= 300 || len(warnings) > 0 {
		return nil, fmt.Errorf("%s %s: %s %q %s", method, path, resp.Status, warnings, bytes.TrimSpace(data))
	}
	return data, err
}

func (s *apiServer) create(t *testing.T, path, body string) []byte {
	t.Helper()
	data, err := s.send(t, http.MethodPost, path, body)
	must(t, err)
	return data
}

func (s *apiServer) get(t *testing.T, path string, into any) {
	t.Helper()
	data, err := s.send(t, http.MethodGet, path, "")
	must(t, err)
	must(t, json.Unmarshal(data, into))
}

// createNamespace creates a namespace that applies the "restricted" Pod Security Standard.
func (s *apiServer) createNamespace(t *testing.T, name string) {
	t.Helper()
	s.create(t, "/api/v1/namespaces", `{metadata: {name: `+name+`, labels: {pod-security.kubernetes.io/enforce: restricted, pod-security.kubernetes.io/warn: restricted}}}`)
	s.create(t, "/api/v1/namespaces/"+name+"/serviceaccounts", `{metadata: {name: default}}`)
}

// helm runs Helm in a namespace and returns its standard output.
func (s *apiServer) helm(namespace string, args ...string) (string, error) {
	cmd := exec.Command(filepath.Join(os.Getenv(kubernetesVariable), "helm"), append(args, "--namespace="+namespace)...)
	var stderr strings.Builder
	cmd.Env, cmd.Stderr = []string{"HOME=" + s.dir, "KUBECONFIG=" + filepath.Join(s.dir, "kubeconfig")}, &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("helm %v: %w\n%s", args, err, &stderr)
	}
	return string(out), nil
}

func (s *apiServer) mustHelm(t *testing.T, namespace string, args ...string) string {
	t.Helper()
	out, err := s.helm(namespace, args...)
	must(t, err)
	return out
}
