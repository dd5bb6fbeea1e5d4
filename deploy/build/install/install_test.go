package install

import (
	"bytes"
	"encoding/json"
	"fmt"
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

// server is the URL of the member at a port. All systems share one loopback network.
func server(port int) string { return fmt.Sprintf("http://127.0.0.1:%d/am", port) }

// administer runs a command of the program as the system's root, for the member at a port.
func (s *system) administer(t *testing.T, port int, args ...string) string {
	t.Helper()
	return s.run(t, "sojourn", append(args, "--secret", secret, "--server", server(port))...)
}

// addUser stores alice. A new cluster has a journey that she can log in with.
func (s *system) addUser(t *testing.T, port int) {
	t.Helper()
	s.write(t, "/root/password", password)
	s.run(t, "sh", "-c", "sojourn users add alice --password-stdin --secret "+secret+" --server "+server(port)+" </root/password")
}

// post asks the member at a port for what the answer is read into.
func post(t *testing.T, port int, path string, header map[string]string, answer any) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, server(port)+path, http.NoBody)
	must(t, err)
	for name, value := range header {
		r.Header.Set(name, value)
	}
	got, err := http.DefaultClient.Do(r)
	must(t, err)
	defer got.Body.Close()
	must(t, json.NewDecoder(got.Body).Decode(answer))
}

// login is the token that alice gets.
func login(t *testing.T, port int) string {
	t.Helper()
	var said struct{ TokenID, Message string }
	post(t, port, "/json/authenticate", map[string]string{"X-OpenAM-Username": "alice", "X-OpenAM-Password": password}, &said)
	if said.TokenID == "" {
		t.Fatalf("alice does not get in: %s", said.Message)
	}
	return said.TokenID
}

// stillIn: the session of the token goes on.
func stillIn(t *testing.T, port int, token string) {
	t.Helper()
	var said struct{ Valid bool }
	post(t, port, "/json/sessions?_action=validate", map[string]string{"iPlanetDirectoryPro": token}, &said)
	if !said.Valid {
		t.Error("a session is over after an upgrade")
	}
}

// TestPackage: installed, started, logged in, upgraded, removed, purged.
func TestPackage(t *testing.T) {
	s := newSystem(t)
	rests := func() string {
		return s.run(t, "sh", "-c", "find / -xdev -iname '*sojourn*' -not -path '/proc/*'; grep -l sojourn /etc/passwd /etc/group /etc/shadow || true")
	}
	s.install(t, before)
	if _, err := os.Stat(filepath.Join(s.root, secret)); err == nil {
		t.Error("there is a secret before the first start: machines made from one image would share it")
	}
	s.run(t, "systemctl", "enable", "--now", "sojourn")
	made := s.read(t, secret)
	s.addUser(t, 8080)
	token := login(t, 8080)

	const configuration = "/etc/sojourn/sojourn.yaml"
	s.write(t, configuration, s.read(t, configuration)+"\nlog: {format: json}\n")
	s.run(t, "chmod", "644", configuration)
	s.install(t, now)
	stillIn(t, 8080, token)
	if s.read(t, secret) != made {
		t.Error("an upgrade made another secret")
	}
	if !strings.Contains(s.run(t, "journalctl", "--unit=sojourn", "--lines=10", "--output=cat"), `"level":"INFO"`) {
		t.Error("an upgrade undid a change of the configuration, or did not restart the member")
	}

	s.run(t, "dpkg", "--remove", "sojourn")
	if state, err := s.try("systemctl", "is-active", "sojourn"); err == nil {
		t.Errorf("the member runs after its removal: %s", state)
	}
	if s.read(t, secret) != made {
		t.Error("a removal took the secret along")
	}
	s.run(t, "dpkg", "--purge", "sojourn")
	if left := rests(); left != "" {
		t.Errorf("after a purge there are\n%s", left)
	}
}

// TestRPM: the other package does the same. No system of its kind is here, so rpm installs
// it from outside, and systemd is told.
func TestRPM(t *testing.T) {
	s := newSystem(t)
	rpm := func(args ...string) {
		t.Helper()
		must(t, quietly("rpm", append([]string{"--root", s.root, "--nodeps"}, args...)...))
		s.run(t, "systemctl", "daemon-reload")
	}
	rpm("--install", built(t, "sojourn-"+before+"-*.rpm"))
	s.run(t, "systemctl", "enable", "--now", "sojourn")
	made := s.read(t, secret)
	s.addUser(t, 8080)
	token := login(t, 8080)
	rpm("--upgrade", built(t, "sojourn-"+now+"-*.rpm"))
	s.run(t, "systemctl", "restart", "sojourn")
	stillIn(t, 8080, token)
	s.run(t, "systemctl", "disable", "--now", "sojourn")
	rpm("--erase", "sojourn")
	if s.read(t, secret) != made {
		t.Error("a removal took the secret along")
	}
	if left := s.run(t, "find", "/usr", "-name", "*sojourn*"); left != "" {
		t.Errorf("after the removal there are\n%s", left)
	}
}

// TestUpgradeUnderLoad: the packages of three members are replaced one after the other
// while people log in, by the rule of docs/guides/cluster.md. No login is lost.
func TestUpgradeUnderLoad(t *testing.T) {
	var members []*system
	var servers []string
	for n := range 3 {
		s := newSystem(t)
		s.install(t, before)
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
		members, servers = append(members, s), append(servers, server(8081+n))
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
		s.administer(t, 8081+n, "members", "--wait")
		s.install(t, now)
		t.Logf("after %v member %d runs the new package", time.Since(begun).Round(time.Millisecond), n+1)
	}
	members[0].administer(t, 8081, "members", "--wait")
	if time.Since(begun) > length {
		t.Error("the load was over before the upgrade")
	}
	err := load.Wait()
	t.Logf("%s", &verdict)
	if err != nil {
		t.Errorf("promises were broken: %v", err)
	}
	stillIn(t, 8083, token)
}
