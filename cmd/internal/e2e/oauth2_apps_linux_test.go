package e2e

import (
	"bufio"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/go-jose/go-jose/v4"
	"golang.org/x/sync/errgroup"
)

// requestConcurrently requests a page concurrently and repeatedly, as browsers do, until the application has refreshed its
// tokens ten times. Concurrent requests share one refresh token.
func (b *browser) requestConcurrently(address string) (renewed int, err error) {
	var group errgroup.Group
	var count atomic.Int32
	for range 8 {
		group.Go(func() error {
			for count.Load() < 10 {
				page, err := b.open(address, nil)
				if err != nil || page.status != http.StatusOK {
					return fmt.Errorf("status %d %v, %w", page.status, page.header, err)
				}
				if page.header.Get("Set-Cookie") != "" {
					count.Add(1)
				}
			}
			return nil
		})
	}
	err = group.Wait()
	return int(count.Load()), err
}

// runApp runs an application and acts as its user's browser. When the application prints "visit URL", uses visits
// the URL and writes the final redirect URL to the application's input. When it prints "again?", uses calls next,
// and closes the input if next returns false.
func (b *browser) runApp(t *testing.T, back string, next func() bool, command ...string) {
	t.Helper()
	app := exec.CommandContext(t.Context(), command[0], command[1:]...)
	app.Stderr = t.Output()
	answers, err := app.StdinPipe()
	must(t, err)
	lines, err := app.StdoutPipe()
	must(t, err)
	must(t, app.Start())
	for said := bufio.NewScanner(lines); said.Scan(); {
		address, visits := strings.CutPrefix(said.Text(), "visit ")
		switch {
		case visits:
			where, page, err := b.visit(address, nil, back)
			if err != nil || !strings.HasPrefix(where, back) {
				t.Errorf("%s\nleads to %s: %d %s, %v", address, where, page.status, afterBody(page.body), err)
			}
			_, err = fmt.Fprintln(answers, where)
			must(t, err)
		case said.Text() != "again?":
			t.Log(said.Text())
		case next():
			_, err = fmt.Fprintln(answers)
			must(t, err)
		default:
			must(t, answers.Close())
		}
	}
	if err := app.Wait(); err != nil {
		t.Errorf("%s: %v", filepath.Base(command[len(command)-1]), err)
	}
}

// appsDir returns the directory with the programs of testdata/apps, or skips the test.
func appsDir(t *testing.T) string {
	t.Helper()
	dir := os.Getenv("APPS")
	if dir == "" {
		t.Skip(`needs node, apache2, oauth2-proxy and npm packages: set APPS, as ".ci/run apps" does`)
	}
	return dir
}

// TestApplications logs users in through third-party OpenID Connect clients that know nothing about PingAM. Each
// request goes to the next of three members.
func TestApplications(t *testing.T) {
	programs := appsDir(t)
	front := newLoadBalancer(t)
	login, members := front.site, bootstrapCluster(t, 3, "--set", "http.publicURL="+front.site, "--set", "webhooks.hosts=127.0.0.1")
	for _, m := range members {
		front.hosts = append(front.hosts, m.HTTP)
	}
	importUsersTo(t, members[0].client(t), "/alpha", "user", 1)
	for _, name := range []string{"apache2", "oauth2-proxy"} {
		t.Run(name, func(t *testing.T) { testGuard(t, members[0], login, programs, name) })
	}
	t.Run("express-oauth2-jwt-bearer", func(t *testing.T) { testJWTBearerAPI(t, members, login, programs) })
	t.Run("command line", func(t *testing.T) { testCommandLineApps(t, members[0], login, programs) })
	t.Run("express-openid-connect", func(t *testing.T) { testSingleLogout(t, members, login, programs) })
	t.Run("zitadel", func(t *testing.T) { testZitadel(t, members[0], login, programs) })

	const back = "http://127.0.0.1:1/back"
	secrets := map[string]string{"signer": addSigner(t, members[0], back)}
	for _, realm := range []string{"/", "/alpha"} {
		secrets["app"+realm] = registerClient(t, members[0], "app", "--realm", realm, "--redirect", back, "--logout-redirect", back)
		registerClient(t, members[0], "page", "--realm", realm, "--redirect", back, "--logout-redirect", back, "--public")
	}
	const long, short = "/am/oauth2/realms/root/realms/alpha", "/am/oauth2/alpha"
	for _, tc := range []struct{ name, program, issuer, client, way, secret string }{
		{"openid-client", "openid-client.mjs", "/am/oauth2", "page", "none", ""},
		{"openid-client, realm", "openid-client.mjs", long, "app", "basic", secrets["app/alpha"]},
		{"openid-client, short", "openid-client.mjs", short, "app", "post", secrets["app/alpha"]},
		{"openid-client, key", "openid-client.mjs", "/am/oauth2", "signer", "key", secrets["signer"]},
		{"openid-client 5", "openid-client-5.mjs", "/am/oauth2", "app", "basic", secrets["app/"]},
		{"openid-client 5, public", "openid-client-5.mjs", short, "page", "none", ""},
		{"go-oidc", "bin/go-oidc", "/am/oauth2", "app", "basic", secrets["app/"]},
		{"go-oidc, realm", "bin/go-oidc", long, "app", "basic", secrets["app/alpha"]},
		{"go-oidc, short", "bin/go-oidc", short, "app", "basic", secrets["app/alpha"]},
	} {
		t.Run(tc.name, func(t *testing.T) {
			command := []string{filepath.Join(programs, tc.program)}
			if filepath.Ext(tc.program) == ".mjs" {
				command = []string{"node", command[0]}
			}
			// go-oidc must keep working across key rotations.
			rotations := 0
			rotate := func() bool {
				rotations++
				if rotations > 2 {
					return false
				}
				m := members[rotations]
				m.env.run(t, 0, "", "keys", "rotate", "oauth2-signing", "--server", m.base(), "--secret", m.env.secretFile)
				return true
			}
			user := newBrowser(t, "user0", cheapPassword)
			user.runApp(t, back, rotate, append(command, login+tc.issuer, tc.client, back, tc.way, tc.secret)...)
			if user.logins == 0 {
				t.Error("the user was never asked to sign in")
			}
		})
	}
}

// addSigner registers a client in the top-level realm that authenticates with private_key_jwt. It returns the
// private key as a JWK.
func addSigner(t *testing.T, m *member, back string) string {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	private, err := jose.JSONWebKey{Key: key, Algorithm: "ES256"}.MarshalJSON()
	must(t, err)
	public, err := json.Marshal(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: &key.PublicKey, Algorithm: "ES256"}}})
	must(t, err)
	registerClient(t, m, "signer", "--redirect", back, "--logout-redirect", back)
	body, err := json.Marshal(map[string]any{"signEncOAuth2ClientConfig": map[string]string{"publicKeyLocation": "jwks", "jwkSet": string(public)}})
	must(t, err)
	m.operatorRequest(t, http.MethodPatch, "/json/realm-config/agents/OAuth2Client/signer", string(body))
	return string(private)
}

// registerClient adds an OAuth client with the command line, and returns its secret.
func registerClient(t *testing.T, m *member, id string, args ...string) string {
	t.Helper()
	args = append([]string{"clients", "add", id, "--json", "--server", m.base(), "--secret", m.env.secretFile}, args...)
	out, _ := m.env.run(t, 0, "", args...)
	var made struct{ Secret string }
	must(t, json.Unmarshal([]byte(out), &made))
	return made.Secret
}

// testGuard tests a proxy configuration from docs/proxies that requires an OpenID Connect login.
func testGuard(t *testing.T, m *member, login, programs, name string) {
	address, port := freeAddress(t)
	site := "http://" + address
	dir := t.TempDir()
	config := filepath.Join(dir, "config")
	kinds := map[string]struct {
		file, above, back, leave string
		names                    string // the header that the application reads
		command                  []string
	}{
		"apache2": {
			file: "apache-openidc.conf", names: "OIDC_CLAIM_sub", back: "/-/login", leave: "/-/login?logout=" + url.QueryEscape(site+"/bye"), command: []string{"apache2", "-DFOREGROUND", "-f", config},
			above: "ServerRoot " + dir + "\nPidFile httpd.pid\nErrorLog /dev/stderr\nMutex posixsem\nServerName localhost\nListen " + address + "\n" +
				modules("mpm_event", "authn_core", "authz_core", "authz_user", "proxy", "proxy_http", "auth_openidc"),
		},
		"oauth2-proxy": {
			file: "oauth2-proxy.cfg", names: "X-Forwarded-User", back: "/oauth2/callback", leave: "/oauth2/sign_out?rd=/bye",
			command: []string{filepath.Join(programs, "bin/oauth2-proxy"), "--config", config, "--cookie-secure=false"},
		},
	}
	kind := kinds[name]
	secret := registerClient(t, m, "site-"+name, "--redirect", site+kind.back, "--logout-redirect", site+"/bye")
	text, err := os.ReadFile(filepath.Join("../../../docs/proxies", kind.file))
	must(t, err)
	here := strings.NewReplacer("https://login.example.com", login, "https://app.example.org", site, "127.0.0.1:3000", newApplication(t), "127.0.0.1:4180", address,
		"*:80>", "*:"+port+">", `"1m"`, `"1s"`, "3540 ", "3597 ", "COOKIE-SECRET", strings.Repeat("c", 32), "SECRET", secret, "PASSPHRASE", "a-long-text", "site\n", "site-"+name+"\n", `"site"`, `"site-`+name+`"`)
	must(t, os.WriteFile(config, []byte(kind.above+here.Replace(string(text))), 0o600))
	runProxy(t, dir, address, kind.command...)

	id, err := m.client(t).UserID(t.Context(), "/", "user0")
	must(t, err)
	user := newBrowser(t, "user0", cheapPassword)
	opens := func(logins int) {
		t.Helper()
		where, page, err := user.visit(site+"/x?a=1", nil, "")
		if err != nil || where != site+"/x?a=1" || !strings.Contains(page.body, `"`+id+`"`) || !strings.Contains(page.body, `"user0"`) {
			t.Errorf("want the requested page with the user's ID and name, got %s: %d %s, %v", where, page.status, page.body, err)
		}
		if user.logins != logins {
			t.Errorf("signed in %d times, want %d", user.logins, logins)
		}
	}
	opens(1)
	opens(1)
	// A user cannot spoof the identity header, with either hyphens or underscores.
	in, err := http.NewRequest(http.MethodGet, site+"/x", nil) //nolint:noctx // loopback
	must(t, err)
	for _, between := range []string{"-", "_"} {
		in.Header[regexp.MustCompile("[-_]").ReplaceAllString(kind.names, between)] = []string{"admin"}
	}
	out, err := user.http.Do(in)
	must(t, err)
	var seen http.Header
	must(t, errors.Join(json.NewDecoder(out.Body).Decode(&seen), out.Body.Close()))
	for header, values := range seen {
		if cgiName(header) == cgiName(kind.names) && !slices.Equal(values, []string{id}) {
			t.Errorf("the application received %s: %q, want only the user's ID", header, values)
		}
	}
	if name == "oauth2-proxy" {
		if answer, err := user.open(site+"/oauth2/auth", nil); err != nil || answer.status != http.StatusAccepted || answer.header.Get("X-Auth-Request-User") != id {
			t.Errorf("/oauth2/auth returned %d %v, %v; want 202 with the user's ID", answer.status, answer.header, err)
		}
	}
	renewed, err := user.requestConcurrently(site + "/x")
	if err != nil {
		t.Errorf("after tokens were renewed %d times: %v", renewed, err)
	}
	must(t, m.client(t).LogoutByUser(t.Context(), "/", "user0"))
	eventually(t, readyLimit, "the proxy learns of a logout", func() bool {
		page, err := user.open(site+"/x", nil)
		return err == nil && page.status == http.StatusFound
	})
	opens(2)
	if _, _, err := user.visit(site+kind.leave, nil, site+"/bye"); err != nil {
		t.Error(err)
	}
	opens(3)
}

// testZitadel runs the example client of Zitadel's OpenID Connect library.
func testZitadel(t *testing.T, m *member, login, programs string) {
	address, port := freeAddress(t)
	secret := registerClient(t, m, "zitadel", "--redirect", "http://"+address+"/auth/callback")
	app := exec.CommandContext(t.Context(), filepath.Join(programs, "bin/app"))
	app.Env = append(environment(), "CLIENT_ID=zitadel", "CLIENT_SECRET="+secret, "PKCE=true", "ISSUER="+login+"/am/oauth2", "SCOPES=openid profile", "PORT="+port)
	app.Stdout, app.Stderr = t.Output(), t.Output()
	must(t, app.Start())
	t.Cleanup(func() { _ = app.Wait() })
	user := newBrowser(t, "user0", cheapPassword)
	eventually(t, readyLimit, "the application answers", func() bool {
		answer, err := user.open("http://"+address+"/", nil)
		return err == nil && answer.status == http.StatusNotFound
	})
	id, err := m.client(t).UserID(t.Context(), "/", "user0")
	must(t, err)
	// The application compares the subject in userinfo with the subject in the ID token.
	if where, page, err := user.visit("http://"+address+"/login", nil, ""); err != nil || !strings.Contains(page.body, `"sub":"`+id+`"`) {
		t.Errorf("want the user's ID as sub, but the application at %s returned %d %s, %v", where, page.status, page.body, err)
	}
}
