package install

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

const (
	password = "Correct-Horse-7"
	secret   = "/etc/sojourn/secret"
)

// serverURL is the URL of the member at a port. All systems share one loopback network.
func serverURL(port int) string { return fmt.Sprintf("http://127.0.0.1:%d/am", port) }

// runSojourn runs a sojourn command as root in the system, against the member at a port.
func (s *system) runSojourn(t *testing.T, port int, args ...string) string {
	t.Helper()
	return s.run(t, "sojourn", append(args, "--secret", secret, "--server", serverURL(port))...)
}

// addUser stores alice. A new cluster has a journey that she can log in with.
func (s *system) addUser(t *testing.T, port int) {
	t.Helper()
	s.write(t, "/root/password", password)
	s.run(t, "sh", "-c", "sojourn users add alice --password-stdin --secret "+secret+" --server "+serverURL(port)+" </root/password")
}

// post sends a POST request to the member at a port, and decodes the JSON response into answer.
func post(t *testing.T, port int, path string, header map[string]string, answer any) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, serverURL(port)+path, http.NoBody)
	must(t, err)
	for name, value := range header {
		r.Header.Set(name, value)
	}
	got, err := http.DefaultClient.Do(r)
	must(t, err)
	defer got.Body.Close()
	must(t, json.NewDecoder(got.Body).Decode(answer))
}

// login logs alice in and returns her session token.
func login(t *testing.T, port int) string {
	t.Helper()
	var said struct{ TokenID, Message string }
	post(t, port, "/json/authenticate", map[string]string{"X-OpenAM-Username": "alice", "X-OpenAM-Password": password}, &said)
	if said.TokenID == "" {
		t.Fatalf("alice cannot log in: %s", said.Message)
	}
	return said.TokenID
}

// stillIn requires that the token's session is still valid.
func stillIn(t *testing.T, port int, token string) {
	t.Helper()
	var said struct{ Valid bool }
	post(t, port, "/json/sessions?_action=validate", map[string]string{"iPlanetDirectoryPro": token}, &said)
	if !said.Valid {
		t.Error("the session is no longer valid after the upgrade")
	}
}

// TestPackage installs the Debian package, starts the service and logs in. It then upgrades, removes and purges
// the package.
func TestPackage(t *testing.T) {
	s := newSystem(t)
	rests := func() string {
		return s.run(t, "sh", "-c", "find / -xdev -iname '*sojourn*' -not -path '/proc/*'; grep -l sojourn /etc/passwd /etc/group /etc/shadow || true")
	}
	s.install(t, oldVersion)
	if _, err := os.Stat(filepath.Join(s.root, secret)); err == nil {
		t.Error("a secret exists before the first start: machines created from one image would share it")
	}
	s.run(t, "systemctl", "enable", "--now", "sojourn")
	made := s.read(t, secret)
	s.addUser(t, 8080)
	token := login(t, 8080)

	const configuration = "/etc/sojourn/sojourn.yaml"
	s.write(t, configuration, s.read(t, configuration)+"\nlog: {format: json}\n")
	s.run(t, "chmod", "644", configuration)
	s.install(t, newVersion)
	stillIn(t, 8080, token)
	if s.read(t, secret) != made {
		t.Error("the upgrade replaced the cluster secret")
	}
	if !strings.Contains(s.run(t, "journalctl", "--unit=sojourn", "--lines=10", "--output=cat"), `"level":"INFO"`) {
		t.Error("an upgrade undid a change of the configuration, or did not restart the member")
	}

	s.run(t, "dpkg", "--remove", "sojourn")
	if state, err := s.try("systemctl", "is-active", "sojourn"); err == nil {
		t.Errorf("the member runs after its removal: %s", state)
	}
	if s.read(t, secret) != made {
		t.Error("removing the package changed the cluster secret")
	}
	s.run(t, "dpkg", "--purge", "sojourn")
	if left := rests(); left != "" {
		t.Errorf("files or accounts remain after the purge:\n%s", left)
	}
}

// TestInitForADomain runs the two commands of the production tutorial, with a CA that is down. It then checks
// which failures systemd restarts the service after.
func TestInitForADomain(t *testing.T) {
	s := newSystem(t)
	s.install(t, oldVersion)
	const configuration = "/etc/sojourn/sojourn.yaml"
	s.run(t, "sojourn", "init", "--package", "--domain", "login.sojourn.test", "--accept-terms", "--acme-directory", "https://127.0.0.1:1/dir")
	s.run(t, "systemctl", "enable", "--now", "sojourn")
	s.run(t, "sojourn", "users", "invite", "amadmin", "--status", "--config", configuration) // at port 443

	valid := s.read(t, configuration)
	restartWith := func(line, wantState string) {
		t.Helper()
		s.write(t, configuration, valid+line)
		s.run(t, "chmod", "644", configuration)
		s.run(t, "systemctl", "restart", "--no-block", "sojourn")
		eventually(t, "the service is in the state "+wantState, func() (string, bool) {
			state := s.run(t, "systemctl", "show", "--value", "--property=SubState", "sojourn")
			return state, strings.TrimSpace(state) == wantState
		})
	}
	restartWith("misspelled: true\n", "failed")
	taken, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:9443")
	must(t, err)
	defer taken.Close()
	restartWith("metrics: {addr: '127.0.0.1:9443', withoutPassword: true}\n", "auto-restart")
}

// TestRPM installs, upgrades and removes the RPM package. No RPM-based system is available, so rpm installs into
// the Debian system from outside, and the test reloads systemd.
func TestRPM(t *testing.T) {
	s := newSystem(t)
	rpm := func(args ...string) {
		t.Helper()
		must(t, runQuietly("rpm", append([]string{"--root", s.root, "--nodeps"}, args...)...))
		s.run(t, "systemctl", "daemon-reload")
	}
	rpm("--install", artifactPath(t, "sojourn-"+oldVersion+"-*.rpm"))
	s.run(t, "systemctl", "enable", "--now", "sojourn")
	made := s.read(t, secret)
	s.addUser(t, 8080)
	token := login(t, 8080)
	rpm("--upgrade", artifactPath(t, "sojourn-"+newVersion+"-*.rpm"))
	s.run(t, "systemctl", "restart", "sojourn")
	stillIn(t, 8080, token)
	s.run(t, "systemctl", "disable", "--now", "sojourn")
	rpm("--erase", "sojourn")
	if s.read(t, secret) != made {
		t.Error("removing the package changed the cluster secret")
	}
	if left := s.run(t, "find", "/usr", "-name", "*sojourn*"); left != "" {
		t.Errorf("files remain after the removal:\n%s", left)
	}
}

// TestUpgradeUnderLoad upgrades the packages of three members one at a time, as docs/guides/cluster.md describes,
// while users log in. No login may be lost.
func TestUpgradeUnderLoad(t *testing.T) {
	var members []*system
	var servers []string
	for n := range 3 {
		s := newSystem(t)
		s.install(t, oldVersion)
		s.write(t, "/etc/sojourn/sojourn.yaml", fmt.Sprintf(`name: m%d
data: /var/lib/sojourn
secretFile: /etc/sojourn/secret
http: {addr: "127.0.0.1:%d"}
cluster: {addr: "127.0.0.1:%d", join: ["127.0.0.1:7941", "127.0.0.1:7942", "127.0.0.1:7943"], expect: 3}
limits: {minFreeDisk: 64MiB}
`, n+1, 8081+n, 7941+n))
		s.run(t, "chmod", "644", "/etc/sojourn/sojourn.yaml")
		if n > 0 {
			s.write(t, secret, members[0].read(t, secret))
		}
		s.run(t, "systemctl", "enable", "--now", "--no-block", "sojourn")
		eventually(t, "there is a secret", func() (string, bool) {
			_, err := os.Stat(filepath.Join(s.root, secret))
			return fmt.Sprint(err), err == nil
		})
		members, servers = append(members, s), append(servers, serverURL(8081+n))
	}
	for _, s := range members {
		s.run(t, "systemctl", "start", "sojourn") // returns when it is ready
	}
	members[0].addUser(t, 8081)
	token := login(t, 8082)

	const length = time.Minute
	var verdict bytes.Buffer
	load := exec.CommandContext(t.Context(), filepath.Join(members[0].root, "usr/bin/sojourn"), "chaos",
		"--attach", strings.Join(servers, ","), "--for", length.String(), "--secret", filepath.Join(members[0].root, secret))
	load.Stdout, load.Stderr = &verdict, &verdict
	must(t, load.Start())
	begun := time.Now()
	for n, s := range members {
		s.runSojourn(t, 8081+n, "members", "--wait")
		s.install(t, newVersion)
		t.Logf("after %v member %d runs the new package", time.Since(begun).Round(time.Millisecond), n+1)
	}
	members[0].runSojourn(t, 8081, "members", "--wait")
	if time.Since(begun) > length {
		t.Error("the load ended before the upgrade finished")
	}
	err := load.Wait()
	t.Logf("%s", &verdict)
	if err != nil {
		t.Errorf("sojourn chaos reported violated guarantees: %v", err)
	}
	stillIn(t, 8083, token)
}
