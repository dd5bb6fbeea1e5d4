package e2e

import (
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"sojourn/internal/testenv"
)

// The configuration that Sojourn prints for a forward auth application works unchanged in the real proxy.
func TestPrintedProxyConfiguration(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts two reverse proxies")
	members := startForwardAuthCluster(t)
	backend := newApplication(t)
	run := func(args ...string) string {
		stdout, _ := members[0].env.run(t, 0, "", append(args, "--server", members[0].base(), "--secret", members[0].env.secretFile)...)
		return stdout
	}
	cookie, _, err := startProxy(t, "nginx", members, backend).signIn(loginSite, "", "jürgen")
	must(t, err)
	for _, name := range []string{"nginx", "caddy"} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			address, port := freeAddress(t)
			site := "http://wiki.example.com:" + port
			run("forward-auth", "set", name, "--url", site)
			printed := run("forward-auth", "config", name, "--proxy", name, "--sojourn", members[0].base(), "--backend", "http://"+backend)
			for file, text := range map[string]string{
				"main.conf": mains(dir)["nginx"], "nginx.conf": "server { listen " + address + ";\n" + printed + "}\n",
				"Caddyfile": "{\n\tadmin off\n\tauto_https off\n\tdefault_bind 127.0.0.1\n\tstorage file_system " + dir + "\n}\n" + printed,
			} {
				must(t, os.WriteFile(filepath.Join(dir, file), []byte(text), 0o600))
			}
			p := runProxy(t, dir, address, proxies()[name](dir)...)
			get := func(status int, headers ...string) browserResponse {
				t.Helper()
				a, err := p.do(http.MethodGet, site+"/page?a=1", "", headers...)
				if err != nil || a.status != status {
					t.Fatalf("with %q: %d, want %d: %v", headers, a.status, status, err)
				}
				return a
			}
			get(http.StatusUnauthorized)
			if to := get(http.StatusFound, "Accept", "text/html").header.Get("Location"); !strings.Contains(to, url.QueryEscape(site+"/page?a=1")) {
				t.Errorf("a browser is sent to %s", to)
			}
			seen := get(http.StatusOK, append(aliases(), "Cookie", cookie+"; own=1", "Remote-User", "admin")...).seen
			if said := identity(seen); said["REMOTE_USER"] != "j%C3%BCrgen" || len(said) != 2 || seen.Get("Cookie") != "own=1" {
				t.Errorf("the application sees %v", seen)
			}
			run("forward-auth", "set", name, "--group", "staff")
			get(http.StatusForbidden, "Cookie", cookie)
			run("forward-auth", "remove", name)
			get(http.StatusForbidden, "Cookie", cookie)
		})
	}
}
