// Package pebbletest runs Pebble, the ACME test server of Let's Encrypt, on loopback.
package pebbletest

import (
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"sojourn/internal/testenv"
)

// CA is a running Pebble, for which every domain resolves to 127.0.0.1.
type CA struct {
	Directory string
	// Transport reaches the directory, and CAFile is the PEM file that verifies it.
	Transport http.RoundTripper
	CAFile    string
	// Roots verifies the certificates that the CA issues.
	Roots    *x509.CertPool
	RootsPEM []byte

	logFile string
}

// Start starts a CA that validates challenges at the port of addr, and issues certificates with the
// given lifetime. It skips the test if Pebble is not installed.
func Start(t *testing.T, addr net.Addr, lifetime time.Duration) *CA {
	t.Helper()
	dir := t.TempDir()
	keySource := httptest.NewTLSServer(nil) // only for its certificate for 127.0.0.1
	keySource.Close()
	t.Cleanup(keySource.Client().CloseIdleConnections)
	key, err := x509.MarshalPKCS8PrivateKey(keySource.TLS.Certificates[0].PrivateKey)
	must(t, err)
	api := freeAddr(t)
	management := freeAddr(t)
	dns := freeAddr(t)
	dnsManagement := freeAddr(t)
	ca := &CA{
		Directory: "https://" + api + "/dir",
		Transport: keySource.Client().Transport,
		CAFile:    writeFile(t, dir, "api.crt", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: keySource.Certificate().Raw})),
		Roots:     x509.NewCertPool(),
		logFile:   filepath.Join(dir, "pebble.log"),
	}
	_, port, _ := net.SplitHostPort(addr.String())
	config, err := json.Marshal(map[string]any{"pebble": map[string]any{
		"listenAddress":             api,
		"managementListenAddress":   management,
		"certificate":               ca.CAFile,
		"privateKey":                writeFile(t, dir, "api.key", pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})),
		"tlsPort":                   json.Number(port),
		"certificateValidityPeriod": lifetime / time.Second,
	}})
	must(t, err)
	run(t, filepath.Join(dir, "dns.log"), "pebble-challtestsrv",
		"-dns01", dns, "-management", dnsManagement, "-defaultIPv6", "", "-http01", "", "-https01", "", "-tlsalpn01", "")
	run(t, ca.logFile, "pebble", "-config", writeFile(t, dir, "pebble.json", config), "-dnsserver", dns)
	ca.fetch(t, "http://"+dnsManagement)
	ca.fetch(t, ca.Directory)
	ca.RootsPEM = ca.fetch(t, "https://"+management+"/roots/0")
	ca.Roots.AppendCertsFromPEM(ca.RootsPEM)
	return ca
}

// Counts returns how many orders the CA has accepted, and how many certificates it has issued.
func (ca *CA) Counts(t *testing.T) (orders, certificates int) {
	t.Helper()
	log, err := os.ReadFile(ca.logFile)
	must(t, err)
	return strings.Count(string(log), "Added order "), strings.Count(string(log), "Issued certificate ")
}

// fetch returns the body at url, as soon as its server is listening.
func (ca *CA) fetch(t *testing.T, url string) []byte {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	must(t, err)
	for deadline := time.Now().Add(time.Minute); ; <-time.After(10 * time.Millisecond) {
		response, err := ca.Transport.RoundTrip(request)
		if err != nil && time.Now().Before(deadline) {
			continue
		}
		must(t, err)
		body, err := io.ReadAll(response.Body)
		must(t, err)
		must(t, response.Body.Close())
		return body
	}
}

// run starts a program, which ends with the test.
func run(t *testing.T, logFile, program string, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), testenv.Program(t, program), args...) //nolint:gosec // the arguments come from Start
	cmd.Env = []string{"PEBBLE_VA_NOSLEEP=1", "PEBBLE_AUTHZREUSE=0"}
	log, err := os.Create(logFile) //nolint:gosec // a temporary file
	must(t, err)
	cmd.Stdout = log
	cmd.Stderr = log
	must(t, cmd.Start())
	must(t, log.Close())
	t.Cleanup(func() { _ = cmd.Wait() }) // the error reports the kill
}

func freeAddr(t *testing.T) string {
	t.Helper()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	must(t, err)
	must(t, listener.Close())
	return listener.Addr().String()
}

func writeFile(t *testing.T, dir, name string, content []byte) (path string) {
	t.Helper()
	path = filepath.Join(dir, name)
	must(t, os.WriteFile(path, content, 0o600))
	return path
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
