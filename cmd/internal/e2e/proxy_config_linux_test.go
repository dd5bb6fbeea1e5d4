package e2e

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"sojourn/http/manage/proxyconfig"
	"sojourn/http/wire"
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
	run("groups", "add", "desk")
	run("users", "set", "jürgen", "--group", "desk")
	run("realms", "set", "/", "sojourn", "forwardAuth.headers=groups|Remote-GROUPS")
	cookie, _, err := startProxy(t, "nginx", members, backend).signIn(loginSite, "", "jürgen")
	must(t, err)
	for _, name := range []string{"nginx", "caddy"} {
		t.Run(name, func(t *testing.T) {
			address, port := freeAddress(t)
			site := "http://wiki.example.com:" + port
			run("forward-auth", "set", name, "--url", site)
			p := runPrinted(t, name, address, run("forward-auth", "config", name, "--proxy", name, "--sojourn", members[0].base(), "--backend", "http://"+backend))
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
			seen := get(http.StatusOK, append(aliases(), "Cookie", cookie+"; own=1", "Remote-User", "admin", "Remote-Groups", "admins")...).seen
			if said := identity(seen); said["REMOTE_USER"] != "j%C3%BCrgen" || said["REMOTE_GROUPS"] != "desk" || len(said) != 3 || seen.Get("Cookie") != "own=1" {
				t.Errorf("the application sees %v", seen)
			}
			seen = get(http.StatusOK, "Cookie", cookie, "X-Forwarded-For", "192.0.2.1", "Connection", "Upgrade", "Upgrade", "websocket").seen
			if seen.Get("X-Forwarded-For") != "127.0.0.1" || seen.Get("X-Forwarded-Proto") != "http" || seen.Get("Upgrade") != "websocket" {
				t.Errorf("for a WebSocket, the application sees %v", seen)
			}
			if seen = get(http.StatusOK, "Cookie", cookie, "Connection", "Upgrade", "Upgrade", "h2c").seen; seen.Get("Upgrade") != "" {
				t.Error("a visitor can open an HTTP/2 tunnel, whose requests no rule would check")
			}
			run("forward-auth", "set", name, "--group", "staff")
			get(http.StatusForbidden, "Cookie", cookie)
			run("forward-auth", "remove", name)
			get(http.StatusForbidden, "Cookie", cookie)
		})
	}
}

// Caddy responds with an empty 200 for a host name that it does not serve, so a wrong address for Sojourn could
// seem to admit everyone.
func TestPrintedConfigurationTrustsOnlySojourn(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts two reverse proxies")
	other := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer other.Close()
	for _, name := range []string{"nginx", "caddy"} {
		address, port := freeAddress(t)
		app := wire.ForwardAuthApp{ID: "wiki", URL: "http://wiki.example.com:" + port}
		printed, err := proxyconfig.Proxy{Name: name}.Render(proxyconfig.Site{App: app, Realm: "/", Sojourn: other.URL, Backend: "http://" + newApplication(t)})
		must(t, err)
		if a, err := runPrinted(t, name, address, printed).do(http.MethodGet, app.URL, ""); err != nil || a.status != http.StatusBadGateway {
			t.Errorf("%s: got %d, %v, want 502", name, a.status, err)
		}
	}
}

// runPrinted starts nginx or Caddy with the configuration that Sojourn has printed.
func runPrinted(t *testing.T, name, address, printed string) *proxy {
	t.Helper()
	dir := t.TempDir()
	for file, text := range map[string]string{
		"main.conf": mains(dir)["nginx"], "nginx.conf": "server { listen " + address + ";\n" + printed + "}\n",
		"Caddyfile": "{\n\tadmin off\n\tauto_https off\n\tdefault_bind 127.0.0.1\n\tstorage file_system " + dir + "\n}\n" + printed,
	} {
		must(t, os.WriteFile(filepath.Join(dir, file), []byte(text), 0o600))
	}
	return runProxy(t, dir, address, proxies()[name](dir)...)
}
