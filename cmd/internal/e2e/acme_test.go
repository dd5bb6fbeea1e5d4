package e2e

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"sojourn/cmd/internal/autotls/pebbletest"
)

const (
	acmeDomain  = "login.sojourn.test"
	metricsPath = "/metrics/prometheus"
)

// acmeLimit is the timeout for an order or a renewal, including a backoff.
const acmeLimit = 3 * time.Minute

// tcpBalancer forwards connections to its backends in turn, without terminating TLS.
type tcpBalancer struct {
	net.Listener

	mu       sync.Mutex
	backends []string
	paused   bool
	waiting  []net.Conn
	turn     int
	copies   sync.WaitGroup
}

// startTCPBalancer starts a balancer that is paused.
func startTCPBalancer(t *testing.T) *tcpBalancer {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	b := &tcpBalancer{Listener: listener, paused: true}
	b.copies.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			b.change(func() { b.waiting = append(b.waiting, conn) })
		}
	})
	t.Cleanup(func() {
		b.route()
		must(t, b.Close())
		b.copies.Wait()
	})
	return b
}

// route ends a pause, and forwards to the given members from now on. Without any, it closes connections.
func (b *tcpBalancer) route(members ...*member) {
	b.change(func() {
		b.paused = false
		b.backends = nil
		for _, m := range members {
			b.backends = append(b.backends, m.HTTP)
		}
	})
}

// holdNextConnection pauses the balancer, and returns when a connection is waiting.
func (b *tcpBalancer) holdNextConnection(t *testing.T) {
	t.Helper()
	b.change(func() { b.paused = true })
	eventually(t, acmeLimit, "the CA connects", func() (isWaiting bool) {
		b.change(func() { isWaiting = len(b.waiting) > 0 })
		return isWaiting
	})
}

// change calls edit under the lock, and then forwards the waiting connections unless the balancer is paused.
func (b *tcpBalancer) change(edit func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if edit(); b.paused {
		return
	}
	for _, conn := range b.waiting {
		b.turn++
		if len(b.backends) == 0 {
			_ = conn.Close()
			continue
		}
		backend := b.backends[b.turn%len(b.backends)]
		b.copies.Go(func() { pipeTCP(conn, backend) })
	}
	b.waiting = nil
}

func pipeTCP(front net.Conn, backend string) {
	defer front.Close()
	back, err := net.Dial("tcp", backend)
	if err != nil {
		return
	}
	go func() {
		_, _ = io.Copy(back, front)
		_ = back.Close()
	}()
	_, _ = io.Copy(front, back)
}

// acmeCluster is a cluster that gets its certificate from Pebble, through a TCP balancer.
type acmeCluster struct {
	ca       *pebbletest.CA
	balancer *tcpBalancer
	home     memberEnv
}

func newACMECluster(t *testing.T, lifetime time.Duration) *acmeCluster {
	t.Helper()
	dir := t.TempDir()
	c := &acmeCluster{home: memberEnv{dir: dir, secretFile: filepath.Join(dir, "secret")}}
	c.home.run(t, 0, "", "keys", "new", c.home.secretFile)
	c.balancer = startTCPBalancer(t)
	c.ca = pebbletest.Start(t, c.balancer.Addr(), lifetime)
	must(t, os.WriteFile(filepath.Join(dir, "sojourn.yaml"), fmt.Appendf(nil, `{
		data: data, secretFile: secret, ca: %q,
		http: {addr: "127.0.0.1:0", publicURL: "https://%s"},
		acme: {enabled: true, acceptTerms: true, directory: %q},
		metrics: {passwordFile: secret}}`, c.ca.CAFile, acmeDomain, c.ca.Directory), 0o600))
	return c
}

// launch starts or restarts a member, and returns as soon as it listens.
func (c *acmeCluster) launch(t *testing.T, name string, flags ...string) *member {
	t.Helper()
	env := c.home
	env.data = filepath.Join(env.dir, name)
	m, _ := env.launch(t, append([]string{"--config", "sojourn.yaml", "--name", name, "--cluster", "127.0.0.1:0"}, flags...)...)
	var line string
	eventually(t, readyLimit, name+" listens", func() bool {
		line = regexp.MustCompile(`\{"event":"listening".*`).FindString(m.log.String())
		return line != ""
	})
	listening := &member{env: m.env, cmd: m.cmd, log: m.log, exited: m.exited} // launch writes m.readyLine concurrently
	must(t, json.Unmarshal([]byte(line), &listening.readyLine))
	return listening
}

// command runs a command with the configuration file against m, and returns its standard output.
func (c *acmeCluster) command(t *testing.T, m *member, args ...string) string {
	t.Helper()
	_, stdout, _ := c.home.command(t, "", append(args, "--config", "sojourn.yaml", "--server", "https://"+m.HTTP+"/am")...)
	return stdout
}

// get requests a path without verifying the certificate, like a health check. The response is nil after an error.
func (c *acmeCluster) get(t *testing.T, m *member, path string) (*http.Response, string) {
	t.Helper()
	password, err := os.ReadFile(c.home.secretFile)
	must(t, err)
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://"+m.HTTP+"/am"+path, nil)
	must(t, err)
	request.SetBasicAuth("prometheus", strings.TrimSpace(string(password)))
	transport := http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return nil, ""
	}
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body)
	return response, string(body)
}

// awaitCertificate waits until all members serve the same certificate for the domain, other than the one with
// the serial number old. It returns the new serial number.
func awaitCertificate(t *testing.T, old string, members ...*member) string {
	t.Helper()
	var serials []string
	eventually(t, acmeLimit, "the members serve a new certificate", func() bool {
		serials = nil
		for _, m := range members {
			conn, err := tls.Dial("tcp", m.HTTP, &tls.Config{ServerName: acmeDomain, InsecureSkipVerify: true})
			if err != nil {
				return false
			}
			leaf := conn.ConnectionState().PeerCertificates[0]
			_ = conn.Close()
			serials = append(serials, leaf.SerialNumber.String())
			if leaf.VerifyHostname(acmeDomain) != nil {
				return false
			}
		}
		return len(slices.Compact(serials)) == 1 && serials[0] != old
	})
	return serials[0]
}

func TestACMEInACluster(t *testing.T) {
	c := newACMECluster(t, 30*time.Second)
	first := c.launch(t, "m1", "--expect", "3")
	members := []*member{first}
	for _, name := range []string{"m2", "m3"} {
		members = append(members, c.launch(t, name, "--expect", "3", "--join", first.Cluster))
	}
	standby := c.launch(t, "standby", "--set", "cluster.standby=true", "--join", first.Cluster)

	// Health checks and commands work before there is a certificate.
	for _, m := range members {
		eventually(t, readyLimit, m.Name+" is ready", func() bool {
			response, _ := c.get(t, m, "/json/health/ready")
			return response != nil && response.StatusCode == http.StatusOK
		})
	}
	if report := c.command(t, first, "doctor"); !strings.Contains(report, "ACME has not issued a certificate yet") {
		t.Errorf("doctor before the first certificate:\n%s", report)
	}

	// Pebble validates with three connections, so each member must answer the challenge.
	c.balancer.route(members...)
	awaitCertificate(t, "", append(members, standby)...)
	if orders, certificates := c.ca.Counts(t); orders != 1 || certificates != 1 {
		t.Errorf("%d orders and %d certificates, want one of each", orders, certificates)
	}

	// The leader is killed while the CA validates the renewal. The next leader completes the same order.
	c.balancer.holdNextConnection(t)
	ordersBefore, _ := c.ca.Counts(t)
	serial := awaitCertificate(t, "", members...)
	type row struct{ Name, Role string }
	var listed []row
	must(t, json.Unmarshal([]byte(c.command(t, first, "members", "list", "--json")), &listed))
	leader := listed[slices.IndexFunc(listed, func(r row) bool { return r.Role == "leader" })].Name
	i := slices.IndexFunc(members, func(m *member) bool { return m.Name == leader })
	members[i].kill(t)
	members = slices.Delete(members, i, i+1)
	c.balancer.route(members...)
	awaitCertificate(t, serial, members...)
	if orders, _ := c.ca.Counts(t); orders != ordersBefore {
		t.Errorf("the new leader placed %d more orders", orders-ordersBefore)
	}
	if _, metrics := c.get(t, members[0], metricsPath); !strings.Contains(metrics, "\nsojourn_certificate_renewal_due 0\n") ||
		!strings.Contains(metrics, `sojourn_certificate_end_timestamp_seconds{certificate="acme"}`) {
		t.Errorf("after a renewal, the metrics are:\n%s", metrics)
	}

	// The next renewal fails, because the CA reaches no member.
	c.balancer.route()
	eventually(t, acmeLimit, "the leader reports a failure", func() bool {
		return strings.Contains(members[0].log.String()+members[1].log.String(), "cannot get a certificate")
	})
	for _, m := range members {
		if _, metrics := c.get(t, m, metricsPath); !strings.Contains(metrics, "\nsojourn_certificate_renewal_due 1\n") {
			t.Errorf("%s does not meet the condition of SojournCertificateRenewalFails", m.Name)
		}
	}
	eventually(t, readyLimit, "doctor reports the cause", func() bool {
		return strings.Contains(c.command(t, members[0], "doctor"), "fix the cause: validate the domain")
	})

	// A member that restarts without a quorum still serves the certificate.
	serial = awaitCertificate(t, "", members...)
	for _, m := range append(members, standby) {
		m.kill(t)
	}
	if got := awaitCertificate(t, "", c.launch(t, members[0].Name)); got != serial {
		t.Errorf("after a restart, the member serves certificate %s instead of %s", got, serial)
	}
}
